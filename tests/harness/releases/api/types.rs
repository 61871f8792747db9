//! Writes types, bounds and generics as a program outside of the crate does.
//!
//! Every function returns `None` for a private item, which no program can have used.

use rustdoc_types::{
    AssocItemConstraint, AssocItemConstraintKind, Crate, DynTrait, FunctionPointer, GenericArg, GenericArgs,
    GenericBound, GenericParamDef, GenericParamDefKind, Generics, Path, PreciseCapturingArg, Term, TraitBoundModifier,
    Type, WherePredicate,
};

use super::names::Names;

/// Writes the types in one crate's JSON.
#[derive(Clone, Copy, Debug)]
pub(super) struct Types<'a> {
    pub(super) krate: &'a Crate,
    pub(super) names: &'a Names,
    /// The type that `Self` stands for.
    pub(super) this: &'a str,
    /// The name for elided lifetimes.
    pub(super) elided: Option<&'a str>,
}

impl Types<'_> {
    pub(super) fn write(&self, type_: &Type) -> Option<String> {
        Some(match type_ {
            Type::ResolvedPath(path) => self.path(path, &[])?,
            Type::DynTrait(DynTrait { traits, lifetime }) => {
                let traits =
                    traits.iter().map(|one| Some(self.for_any(&one.generic_params)? + &self.path(&one.trait_, &[])?));
                let bounds = traits.chain(lifetime.clone().map(Some)).collect::<Option<Vec<_>>>()?;
                format!("(dyn {})", bounds.join(" + "))
            }
            Type::Generic(name) if name == "Self" => self.this.to_owned(),
            Type::Generic(name) => name.clone(),
            Type::Primitive(name) if name == "never" => "!".to_owned(),
            Type::Primitive(name) => name.clone(),
            Type::FunctionPointer(pointer) => {
                let FunctionPointer { sig, generic_params, .. } = &**pointer;
                let inputs = sig.inputs.iter().map(|(_, input)| input);
                let named = Self { elided: None, ..*self };
                format!("{}fn{}", self.for_any(generic_params)?, named.signature(inputs, sig.output.as_ref())?)
            }
            Type::Tuple(types) => {
                let types = types.iter().map(|one| Some(self.write(one)? + ", "));
                format!("({})", types.collect::<Option<String>>()?)
            }
            Type::Slice(item) => format!("[{}]", self.write(item)?),
            Type::Array { type_, len } => format!("[{}; {len}]", self.write(type_)?),
            Type::ImplTrait(bounds) => format!("(impl {})", self.bounds(bounds)?),
            Type::BorrowedRef { lifetime, is_mutable, type_ } => {
                let lifetime = lifetime.as_deref().filter(|lifetime| *lifetime != "'_").or(self.elided);
                let lifetime = lifetime.map(|lifetime| format!("{lifetime} ")).unwrap_or_default();
                format!("&{lifetime}{}{}", if *is_mutable { "mut " } else { "" }, self.write(type_)?)
            }
            Type::QualifiedPath { name, self_type, trait_, .. } => match trait_ {
                Some(trait_) if !matches!(**self_type, Type::Generic(_)) => {
                    format!("<{} as {}>::{name}", self.write(self_type)?, self.path(trait_, &[])?)
                }
                // Its bounds determine the trait, whose arguments are missing in the JSON.
                _ => format!("{}::{name}", self.write(self_type)?),
            },
            Type::RawPointer { .. } | Type::Pat { .. } | Type::Infer => return None,
        })
    }

    /// `(A, B) -> C`.
    fn signature<'t>(&self, inputs: impl Iterator<Item = &'t Type>, output: Option<&Type>) -> Option<String> {
        let inputs = inputs.map(|input| self.write(input)).collect::<Option<Vec<_>>>()?;
        let output = output.map_or(Some(String::new()), |output| Some(format!(" -> {}", self.write(output)?)))?;
        Some(format!("({}){output}", inputs.join(", ")))
    }

    /// A path with its arguments, and with additional constraints such as `Item = u8`.
    pub(super) fn path(&self, path: &Path, more: &[String]) -> Option<String> {
        let name = self.names.name(self.krate, path.id)?;
        let (args, constraints) = match path.args.as_deref() {
            Some(GenericArgs::Parenthesized { inputs, output }) => {
                let named = Self { elided: None, ..*self };
                return Some(name + &named.signature(inputs.iter(), output.as_ref())?);
            }
            Some(GenericArgs::AngleBracketed { args, constraints }) => (&**args, &**constraints),
            Some(GenericArgs::ReturnTypeNotation) => return None,
            None => (&[][..], &[][..]),
        };
        let args = args.iter().map(|arg| self.argument(arg));
        let constraints = constraints.iter().map(|constraint| self.constraint(constraint));
        let all = args.chain(constraints).chain(more.iter().cloned().map(Some)).collect::<Option<Vec<_>>>()?;
        Some(if all.is_empty() { name } else { format!("{name}<{}>", all.join(", ")) })
    }

    fn argument(&self, argument: &GenericArg) -> Option<String> {
        match argument {
            GenericArg::Lifetime(name) if name == "'_" => Some(self.elided.unwrap_or("'_").to_owned()),
            GenericArg::Lifetime(name) => Some(name.clone()),
            GenericArg::Type(type_) => self.write(type_),
            GenericArg::Const(constant) => Some(constant.expr.clone()),
            GenericArg::Infer => Some("_".to_owned()),
        }
    }

    fn constraint(&self, AssocItemConstraint { name, binding, .. }: &AssocItemConstraint) -> Option<String> {
        Some(match binding {
            AssocItemConstraintKind::Equality(Term::Type(type_)) => format!("{name} = {}", self.write(type_)?),
            AssocItemConstraintKind::Equality(Term::Constant(constant)) => format!("{name} = {}", constant.expr),
            AssocItemConstraintKind::Constraint(bounds) => format!("{name}: {}", self.bounds(bounds)?),
        })
    }

    pub(super) fn bounds(&self, bounds: &[GenericBound]) -> Option<String> {
        let bounds = bounds.iter().map(|bound| match bound {
            GenericBound::TraitBound { trait_, generic_params, modifier } => {
                let modifier = if matches!(modifier, TraitBoundModifier::Maybe) { "?" } else { "" };
                Some(format!("{}{modifier}{}", self.for_any(generic_params)?, self.path(trait_, &[])?))
            }
            GenericBound::Outlives(lifetime) => Some(lifetime.clone()),
            GenericBound::Use(captured) => {
                let captured = captured
                    .iter()
                    .map(|(PreciseCapturingArg::Lifetime(name) | PreciseCapturingArg::Param(name))| &**name);
                Some(format!("use<{}>", captured.collect::<Vec<_>>().join(", ")))
            }
        });
        Some(bounds.collect::<Option<Vec<_>>>()?.join(" + "))
    }

    fn for_any(&self, parameters: &[GenericParamDef]) -> Option<String> {
        let parameters = self.parameters(parameters)?;
        Some(if parameters.is_empty() { String::new() } else { format!("for<{}> ", parameters.join(", ")) })
    }

    /// The parameters between `<` and `>`, without those for `impl Trait` arguments.
    pub(super) fn parameters(&self, parameters: &[GenericParamDef]) -> Option<Vec<String>> {
        let declared =
            parameters.iter().filter(|one| !matches!(one.kind, GenericParamDefKind::Type { is_synthetic: true, .. }));
        let declared = declared.map(|GenericParamDef { name, kind }| {
            Some(match kind {
                GenericParamDefKind::Lifetime { outlives } if outlives.is_empty() => name.clone(),
                GenericParamDefKind::Lifetime { outlives } => format!("{name}: {}", outlives.join(" + ")),
                GenericParamDefKind::Type { bounds, .. } if bounds.is_empty() => name.clone(),
                GenericParamDefKind::Type { bounds, .. } => format!("{name}: {}", self.bounds(bounds)?),
                GenericParamDefKind::Const { type_, .. } => format!("const {name}: {}", self.write(type_)?),
            })
        });
        declared.collect()
    }

    /// The conditions of the `where` clause.
    pub(super) fn conditions(&self, generics: &Generics) -> Option<Vec<String>> {
        let conditions = generics.where_predicates.iter().map(|predicate| match predicate {
            WherePredicate::BoundPredicate { type_, bounds, generic_params } => {
                Some(format!("{}{}: {}", self.for_any(generic_params)?, self.write(type_)?, self.bounds(bounds)?))
            }
            WherePredicate::LifetimePredicate { lifetime, outlives } => {
                Some(format!("{lifetime}: {}", outlives.join(" + ")))
            }
            WherePredicate::EqPredicate { .. } => None,
        });
        conditions.collect()
    }
}
