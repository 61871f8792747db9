//! Generates a line of Rust for each way in which a program can use a public item.

use std::collections::{BTreeMap, BTreeSet};

use rustdoc_types::{
    Attribute, Crate, Enum, Function, GenericParamDef, GenericParamDefKind, Generics, Id, Impl, Item, ItemEnum, Struct,
    StructKind, Trait, Type, Variant, VariantKind, Visibility,
};

use super::names::{Names, Public, public};
use super::types::Types;

/// Traits that every type has, or that stable Rust cannot name.
const UNNAMED_TRAITS: &[&str] = &["Freeze", "StructuralPartialEq", "UnsafeUnpin", "Drop"];

/// The lines for all public items of `krate`.
pub(super) fn keep_all(krate: &Crate, names: &Names) -> Vec<String> {
    let mut seen = BTreeSet::new();
    let mut lines = Vec::new();
    for Public { path, item } in public(krate) {
        match item {
            // An item is used at its first path; at the others it only has to exist.
            Some(item) if names.name(krate, item.id).is_none_or(|name| name == path) && seen.insert(item.id) => {
                let keep = Keep { krate, names, path: &path };
                lines.extend(keep.item(item).into_iter().flatten());
            }
            _ => lines.push(format!("use {path} as _;")),
        }
    }
    lines.extend(traits(krate, names));
    lines.into_iter().map(in_own_scope).collect()
}

/// Lets all functions have the same name, so that a line is the same in every release that has its item.
fn in_own_scope(line: String) -> String {
    let is_function = line.starts_with("fn ") || line.starts_with("const fn ");
    if is_function { format!("const _: () = {{ {line} }};") } else { line }
}

/// A function with this body.
fn line(scope: &Scope, signature: &str, body: &str) -> String {
    let Scope { parameters, conditions } = scope;
    // Lifetime parameters come first.
    let (lifetimes, types): (Vec<&str>, Vec<&str>) =
        parameters.iter().map(|one| &**one).partition(|one| one.starts_with('\''));
    let parameters = [lifetimes, types].concat().join(", ");
    let parameters = if parameters.is_empty() { String::new() } else { format!("<{parameters}>") };
    let conditions = if conditions.is_empty() { String::new() } else { format!(" where {}", conditions.join(", ")) };
    format!("fn keep{parameters}{signature}{conditions} {{ {body} }}")
}

fn constant(path: &str, type_: &str) -> String {
    format!("const _: {type_} = {path};")
}

/// The generic parameters and `where` conditions of a signature.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Scope {
    parameters: Vec<String>,
    conditions: Vec<String>,
}

impl Scope {
    fn of(generics: &Generics, types: Types<'_>) -> Option<Self> {
        Some(Self { parameters: types.parameters(&generics.params)?, conditions: types.conditions(generics)? })
    }

    fn extend(&mut self, inner: Self) {
        self.parameters.extend(inner.parameters);
        self.conditions.extend(inner.conditions);
    }
}

/// The traits of each type: `fn keep_traits(a: Term) -> impl Clone + Copy { a }`.
fn traits(krate: &Crate, names: &Names) -> Vec<String> {
    let mut all: BTreeMap<(String, Scope), BTreeSet<String>> = BTreeMap::new();
    let types = Types { krate, names, this: "Self", elided: None };
    let impls =
        krate.index.values().filter_map(|item| if let ItemEnum::Impl(one) = &item.inner { Some(one) } else { None });
    for one in impls.filter(|one| !one.is_negative && one.blanket_impl.is_none()) {
        let written = || {
            let trait_ = one.trait_.as_ref().filter(|trait_| !UNNAMED_TRAITS.contains(&last(&trait_.path)))?;
            let type_ = types.write(&one.for_)?;
            let types = Types { this: &type_, ..types };
            let associated =
                one.items.iter().filter_map(|id| krate.index.get(id)).filter_map(|item| match &item.inner {
                    ItemEnum::AssocType { type_: Some(type_), .. } => {
                        Some(format!("{} = {}", item.name.as_deref()?, types.write(type_)?))
                    }
                    _ => None,
                });
            // A bound cannot elide a lifetime, as `impl From<&T>` does.
            let trait_ = Types { elided: Some("'static"), ..types }.path(trait_, &associated.collect::<Vec<_>>())?;
            let mut scope = Scope::of(&one.generics, types)?;
            if one.is_synthetic {
                // The compiler derives auto traits with the bounds in the type's definition.
                let defined = if let Type::ResolvedPath(path) = &one.for_ { krate.index.get(&path.id) } else { None };
                scope
                    .conditions
                    .extend(types.parameters(generics(defined?)?)?.into_iter().filter(|one| one.contains(": ")));
            }
            Some((type_.clone(), scope, trait_))
        };
        if let Some((type_, scope, trait_)) = written() {
            all.entry((type_, scope)).or_default().insert(trait_);
        }
    }
    let lines = all.into_iter().map(|((type_, scope), traits)| {
        let traits: Vec<String> = traits.into_iter().collect();
        line(&scope, &format!("(a: {type_}) -> impl {}", traits.join(" + ")), "a")
    });
    lines.collect()
}

fn generics(item: &Item) -> Option<&[GenericParamDef]> {
    match &item.inner {
        ItemEnum::Struct(one) => Some(&one.generics.params),
        ItemEnum::Enum(one) => Some(&one.generics.params),
        _ => None,
    }
}

fn last(path: &str) -> &str {
    path.rsplit("::").next().unwrap_or(path)
}

fn is_non_exhaustive(item: &Item) -> bool {
    item.attrs.contains(&Attribute::NonExhaustive)
}

/// Generates the lines of one item.
#[derive(Clone, Copy, Debug)]
struct Keep<'a> {
    krate: &'a Crate,
    names: &'a Names,
    path: &'a str,
}

impl<'a> Keep<'a> {
    fn types(self, this: &'a str) -> Types<'a> {
        Types { krate: self.krate, names: self.names, this, elided: None }
    }

    fn get(self, ids: &[Id]) -> impl Iterator<Item = &'a Item> {
        ids.iter().filter_map(move |id| self.krate.index.get(id))
    }

    fn item(self, item: &'a Item) -> Vec<Option<String>> {
        let path = self.path;
        let types = self.types("Self");
        match &item.inner {
            ItemEnum::Function(function) => vec![self.call(path, "", &Scope::default(), function)],
            ItemEnum::Struct(one) => {
                self.struct_(one, is_non_exhaustive(item)).into_iter().chain(self.inherent(&one.impls)).collect()
            }
            ItemEnum::Enum(one) => {
                self.variants(one, is_non_exhaustive(item)).into_iter().chain(self.inherent(&one.impls)).collect()
            }
            ItemEnum::Trait(one) => self.trait_(one),
            ItemEnum::TypeAlias(alias) => {
                let write = || {
                    let (scope, type_) = (Scope::of(&alias.generics, types)?, types.write(&alias.type_)?);
                    let name = named(path, &alias.generics);
                    Some(line(&scope, &format!("(a: Box<{name}>) -> Box<{type_}>"), "a"))
                };
                vec![write()]
            }
            ItemEnum::Constant { type_, .. } => {
                vec![types.write(type_).map(|type_| constant(path, &type_))]
            }
            other => panic!("{path}: unexpected kind of item: {:?}", other.item_kind()),
        }
    }

    /// The public functions and constants of a type.
    fn inherent(self, impls: &[Id]) -> Vec<Option<String>> {
        let mut lines = Vec::new();
        for item in self.get(impls) {
            let ItemEnum::Impl(Impl { trait_: None, for_, generics, items, .. }) = &item.inner else { continue };
            let Some(this) = self.types("Self").write(for_) else { continue };
            let Some(scope) = Scope::of(generics, self.types(&this)) else { continue };
            for item in self.get(items).filter(|item| item.visibility == Visibility::Public) {
                let name = item.name.as_deref().unwrap_or_default();
                let callee = if this.contains('<') { format!("<{this}>::{name}") } else { format!("{this}::{name}") };
                lines.push(match &item.inner {
                    ItemEnum::Function(function) => self.call(&callee, &this, &scope, function),
                    ItemEnum::AssocConst { type_, .. } => {
                        let type_ = self.types(&this).write(type_);
                        type_.map(|type_| constant(&callee, &type_))
                    }
                    other => panic!("{callee}: unexpected kind of item: {:?}", other.item_kind()),
                });
            }
        }
        lines
    }

    /// Calls a function with the arguments it took.
    fn call(self, callee: &str, this: &str, outer: &Scope, function: &Function) -> Option<String> {
        let Function { sig, generics, header, .. } = function;
        let types = Types { krate: self.krate, names: self.names, this, elided: None };
        let mut scope = outer.clone();
        scope.extend(Scope::of(generics, types)?);

        // Elided lifetimes in the result of a method are those of `self`. A function must name them.
        let borrowed = Types { elided: Some("'this"), ..types };
        let is_method =
            matches!(sig.inputs.first(), Some((name, Type::BorrowedRef { lifetime: None, .. })) if name == "self");
        let mut output = match &sig.output {
            Some(output) => (if is_method { borrowed } else { types }).write(output)?,
            None => "()".to_owned(),
        };
        let borrows_self = is_method && output.contains("'this");
        if borrows_self {
            scope.parameters.push("'this".to_owned());
        }
        if header.is_async {
            // With generic arguments, the caller's types decide whether the future is `Send`.
            let is_any = sig.inputs.iter().any(|(_, input)| matches!(input, Type::ImplTrait(_)));
            output = format!("impl Future<Output = {output}>{}", if is_any { "" } else { " + Send" });
        }
        let inputs = sig.inputs.iter().enumerate().map(|(place, (_, type_))| {
            let types = if borrows_self && place == 0 { borrowed } else { types };
            Some(format!("a{place}: {}", types.write(type_)?))
        });
        let inputs = inputs.collect::<Option<Vec<_>>>()?.join(", ");
        let arguments: Vec<String> = (0..sig.inputs.len()).map(|place| format!("a{place}")).collect();
        let body = format!("{callee}{}({})", turbofish(generics), arguments.join(", "));
        let line = line(&scope, &format!("({inputs}) -> {output}"), &body);
        Some(if header.is_const { format!("const {line}") } else { line })
    }

    /// Constructs a struct or a variant from all its fields.
    fn construct(self, generics: &Generics, constructor: &str, fields: &[Id]) -> Option<String> {
        let this = named(self.path, generics);
        let types = self.types(&this);
        let (mut parameters, mut literal) = (Vec::new(), Vec::new());
        for field in self.get(fields) {
            let ItemEnum::StructField(type_) = &field.inner else { return None };
            let name = field.name.as_deref()?;
            // The fields of tuples are numbers.
            parameters.push(format!("_{name}: {}", types.write(type_)?));
            literal.push(format!("{name}: _{name}"));
        }
        let body = if literal.is_empty() {
            constructor.to_owned()
        } else {
            format!("{constructor} {{ {} }}", literal.join(", "))
        };
        let signature = format!("({}) -> {this}", parameters.join(", "));
        Some(line(&Scope::of(generics, types)?, &signature, &body))
    }

    /// Constructs a struct if all its fields are public, and reads the public fields otherwise.
    fn struct_(self, one: &Struct, is_non_exhaustive: bool) -> Vec<Option<String>> {
        let (fields, are_all_public) = match &one.kind {
            StructKind::Unit => (Vec::new(), true),
            StructKind::Tuple(fields) => (fields.iter().flatten().copied().collect(), !fields.contains(&None)),
            StructKind::Plain { fields, has_stripped_fields } => (fields.clone(), !has_stripped_fields),
        };
        if are_all_public && !is_non_exhaustive {
            let has_empty_braces = fields.is_empty() && matches!(one.kind, StructKind::Plain { .. });
            let constructor = format!("{}{}", self.path, if has_empty_braces { " {}" } else { "" });
            return vec![self.construct(&one.generics, &constructor, &fields)];
        }
        let types = self.types("Self");
        let read = self.get(&fields).map(|field| {
            let ItemEnum::StructField(type_) = &field.inner else { return None };
            let signature = format!("(a: Box<{}>) -> {}", named(self.path, &one.generics), types.write(type_)?);
            let body = format!("a.{}", field.name.as_deref()?);
            Some(line(&Scope::of(&one.generics, types)?, &signature, &body))
        });
        read.collect()
    }

    /// Reads one field of a variant.
    fn read_of_variant(self, generics: &Generics, variant: &str, field: &Item) -> Option<String> {
        let ItemEnum::StructField(type_) = &field.inner else { return None };
        let this = named(self.path, generics);
        let types = self.types(&this);
        let signature = format!("(a: {this}) -> Option<{}>", types.write(type_)?);
        let body =
            format!("match a {{ {variant} {{ {}: field, .. }} => Some(field), _ => None }}", field.name.as_deref()?);
        Some(line(&Scope::of(generics, types)?, &signature, &body))
    }

    /// Constructs each variant with fields, or reads them if it may get more, and matches all variants: without `_`, if the release
    /// allowed it.
    fn variants(self, one: &Enum, may_get_variants: bool) -> Vec<Option<String>> {
        let mut lines = Vec::new();
        let mut arms = Vec::new();
        for item in self.get(&one.variants) {
            let ItemEnum::Variant(Variant { kind, .. }) = &item.inner else { continue };
            let path = format!("{}::{}", self.path, item.name.as_deref().unwrap_or_default());
            let fields = match kind {
                VariantKind::Plain => {
                    arms.push(format!("{path} => ()"));
                    continue;
                }
                VariantKind::Tuple(fields) => fields.iter().flatten().copied().collect(),
                VariantKind::Struct { fields, .. } => fields.clone(),
            };
            if is_non_exhaustive(item) {
                lines.extend(self.get(&fields).map(|field| self.read_of_variant(&one.generics, &path, field)));
            } else {
                lines.push(self.construct(&one.generics, &path, &fields));
            }
            arms.push(format!("{path} {{ .. }} => ()"));
        }
        if may_get_variants || one.variants.is_empty() {
            arms.push("_ => ()".to_owned());
        }
        let signature = format!("(a: {})", named(self.path, &one.generics));
        let scope = Scope::of(&one.generics, self.types("Self"));
        lines.push(scope.map(|scope| line(&scope, &signature, &format!("match a {{ {} }}", arms.join(", ")))));
        lines
    }

    /// Calls the methods of a trait, and implements it: once with the required items, and once with all items.
    fn trait_(self, one: &Trait) -> Vec<Option<String>> {
        let name = named(self.path, &one.generics);
        let Some(mut scope) = Scope::of(&one.generics, self.types("This")) else { return Vec::new() };
        scope.parameters.push(format!("This: {name}"));
        let mut lines = Vec::new();
        for item in self.get(&one.items) {
            if let ItemEnum::Function(function) = &item.inner {
                let callee = format!("<This as {name}>::{}", item.name.as_deref().unwrap_or_default());
                lines.push(self.call(&callee, "This", &scope, function));
            }
        }
        lines.push(self.implement(one, |function| !function.has_body));
        lines.push(self.implement(one, |_| true));
        lines
    }

    fn implement(self, one: &Trait, is_written: impl Fn(&Function) -> bool) -> Option<String> {
        let types = self.types("Self");
        let (mut parameters, mut associated, mut items) =
            (types.parameters(&one.generics.params)?, Vec::new(), String::new());
        // The supertraits are assumed, which Rust allows only for a generic type. A private one seals the trait.
        let supertraits = types.bounds(&one.bounds)?;
        parameters.push("Base: 'static".to_owned());
        associated.push("Base");
        for item in self.get(&one.items) {
            let name = item.name.as_deref()?;
            match &item.inner {
                ItemEnum::AssocType { bounds, .. } => {
                    let bounds = types.bounds(bounds)?;
                    let bounds = if bounds.is_empty() { "'static".to_owned() } else { format!("{bounds} + 'static") };
                    parameters.push(format!("{name}: {bounds}"));
                    associated.push(name);
                    items += &format!("type {name} = {name}; ");
                }
                ItemEnum::Function(function) if is_written(function) => {
                    let inputs = function.sig.inputs.iter().enumerate().map(|(place, (name, type_))| {
                        let name = if name == "self" { name.clone() } else { format!("a{place}") };
                        Some(format!("{name}: {}", types.write(type_)?))
                    });
                    let inputs = inputs.collect::<Option<Vec<_>>>()?.join(", ");
                    let output =
                        function.sig.output.as_ref().map_or(Some("()".to_owned()), |output| types.write(output))?;
                    let generics = types.parameters(&function.generics.params)?.join(", ");
                    // The compiler infers an opaque type from the body, and a bare panic is no future.
                    let is_future = output.starts_with("(impl std::future::Future<");
                    let body = if is_future { "async { panic!() }" } else { "panic!()" };
                    items += &format!("fn {name}<{generics}>({inputs}) -> {output} {{ {body} }} ");
                }
                ItemEnum::Function(_) => {}
                other => panic!("{}::{name}: nothing is known about keeping a {:?}", self.path, other.item_kind()),
            }
        }
        let (declared, associated) = (parameters.join(", "), associated.join(", "));
        let name = named(self.path, &one.generics);
        Some(format!(
            "const _: () = {{ struct Mine<{associated}>(std::marker::PhantomData<fn() -> ({associated})>); \
             impl<{declared}> {name} for Mine<{associated}> where Self: {supertraits} {{ {items}}} }};"
        ))
    }
}

/// The generic arguments of a call. A program may write them, and must if the signature does not determine them.
fn turbofish(generics: &Generics) -> String {
    let can_be_written = |parameter: &&GenericParamDef| match parameter.kind {
        GenericParamDefKind::Lifetime { .. } => false,
        GenericParamDefKind::Type { is_synthetic, .. } => !is_synthetic,
        GenericParamDefKind::Const { .. } => true,
    };

    let names: Vec<&str> = generics.params.iter().filter(can_be_written).map(|parameter| &*parameter.name).collect();
    if names.is_empty() { String::new() } else { format!("::<{}>", names.join(", ")) }
}

/// A path with its own parameters as arguments.
fn named(path: &str, generics: &Generics) -> String {
    let names: Vec<&str> = generics.params.iter().map(|parameter| &*parameter.name).collect();
    if names.is_empty() { path.to_owned() } else { format!("{path}<{}>", names.join(", ")) }
}
