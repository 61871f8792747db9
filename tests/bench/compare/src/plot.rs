//! Line charts with two logarithmic axes, and bar charts, as SVG.

use std::fmt::Write as _;

use crate::system::System;
use crate::table::{Bars, number};

/// The size of a chart, in its own units.
const WIDTH: f64 = 720.0;
const HEIGHT: f64 = 380.0;
/// Margins for the numbers on the axes and the names of the lines.
const LEFT: f64 = 64.0;
const RIGHT: f64 = 90.0;
const TOP: f64 = 34.0;
const BOTTOM: f64 = 46.0;
/// The height of a bar, and of a line of text.
const LEADING: f64 = 15.0;

/// Distinguishable for the colour-blind.
const fn colour(system: System) -> &'static str {
    match system {
        System::Raftd => "#0072b2",
        System::Etcd => "#d55e00",
        System::Valkey | System::Redis => "#009e73",
    }
}

impl Bars {
    fn longest(&self) -> f64 {
        self.values.iter().map(|(_, value)| *value).fold(f64::MIN_POSITIVE, f64::max)
    }
}

/// Which bar spans the chart.
#[derive(Clone, Copy)]
pub(crate) enum Scale {
    /// The longest of each group.
    PerGroup,
    /// The longest of all.
    Shared,
}

/// The line of one system.
pub(crate) struct Line {
    pub(crate) system: System,
    pub(crate) points: Vec<(f64, f64)>,
}

/// A logarithmic axis; `from` and `to` are exponents of ten.
struct Axis {
    from: f64,
    to: f64,
    /// Their positions in the chart.
    range: (f64, f64),
}

impl Axis {
    /// An axis that covers `values`.
    fn over(values: &[f64], range: (f64, f64)) -> Self {
        let least = values.iter().copied().reduce(f64::min).unwrap_or(1.0);
        let most = values.iter().copied().reduce(f64::max).unwrap_or(10.0);
        Self { from: least.log10(), to: most.log10().max(least.log10() + 0.1), range }
    }

    /// Extends it to powers of ten.
    fn widened(self) -> Self {
        Self { from: self.from.floor(), to: self.to.ceil(), ..self }
    }

    fn at(&self, value: f64) -> f64 {
        let (begin, end) = self.range;
        begin + (value.log10() - self.from) / (self.to - self.from) * (end - begin)
    }

    fn powers(&self) -> impl Iterator<Item = f64> {
        #[expect(clippy::cast_possible_truncation, reason = "whole exponents of small numbers")]
        let exponents = self.from as i32..=self.to as i32;
        exponents.map(|exponent| 10_f64.powi(exponent))
    }
}

/// Draws `lines`. Values that are not positive are omitted, as logarithmic axes cannot show them.
pub(crate) fn draw(title: &str, across: &str, lines: &[Line]) -> String {
    let shown = |line: &Line| line.points.iter().copied().filter(|(x, y)| *x > 0.0 && *y > 0.0).collect::<Vec<_>>();
    let all: Vec<(f64, f64)> = lines.iter().flat_map(shown).collect();
    let (mut across_all, up_all): (Vec<f64>, Vec<f64>) = all.into_iter().unzip();
    let x_axis = Axis::over(&across_all, (LEFT, WIDTH - RIGHT));
    let y_axis = Axis::over(&up_all, (HEIGHT - BOTTOM, TOP)).widened();
    across_all.sort_by(f64::total_cmp);
    across_all.dedup();
    let mut svg = frame(title, HEIGHT);
    let mut add = |text: String| writeln!(svg, "{text}").expect("a string can be written");
    for value in across_all {
        let (x, end) = (x_axis.at(value), HEIGHT - BOTTOM);
        add(format!("<path d=\"M{x:.1} {TOP}V{end}\" stroke=\"#ddd\"/>"));
        add(format!("<text x=\"{x:.1}\" y=\"{}\" text-anchor=\"middle\">{}</text>", end + 16.0, number(value, 0)));
    }
    for value in y_axis.powers() {
        let (y, end, name) = (y_axis.at(value), WIDTH - RIGHT, short(value));
        add(format!("<path d=\"M{LEFT} {y:.1}H{end}\" stroke=\"#ddd\"/>"));
        add(format!("<text x=\"{}\" y=\"{:.1}\" text-anchor=\"end\">{name}</text>", LEFT - 6.0, y + 4.0));
    }
    let middle = f64::midpoint(LEFT, WIDTH - RIGHT);
    add(format!("<text x=\"{middle}\" y=\"{}\" text-anchor=\"middle\">{across}</text>", HEIGHT - 10.0));
    for (place, line) in (1..).zip(lines) {
        let colour = colour(line.system);
        let drawn: Vec<(f64, f64)> = shown(line).iter().map(|(x, y)| (x_axis.at(*x), y_axis.at(*y))).collect();
        let path: Vec<String> = drawn.iter().map(|(x, y)| format!("{x:.1},{y:.1}")).collect();
        add(format!("<polyline points=\"{}\" fill=\"none\" stroke=\"{colour}\" stroke-width=\"2\"/>", path.join(" ")));
        for (x, y) in &drawn {
            add(format!("<circle cx=\"{x:.1}\" cy=\"{y:.1}\" r=\"3\" fill=\"{colour}\"/>"));
        }
        // Names at the ends of the lines would overlap where two systems are equally fast.
        let x = WIDTH - RIGHT + LEADING;
        let y = TOP + f64::from(place) * LEADING;
        add(format!("<text x=\"{x}\" y=\"{y}\" fill=\"{colour}\">{}</text>", line.system.title()));
    }
    svg + "</svg>\n"
}

/// Draws each group below its label.
pub(crate) fn draw_bars(title: &str, groups: &[Bars], scale: Scale) -> String {
    let longest_of_all = groups.iter().map(Bars::longest).fold(f64::MIN_POSITIVE, f64::max);
    let mut body = String::new();
    let mut add = |text: String| writeln!(body, "{text}").expect("a string can be written");
    let mut y = TOP + LEADING;
    for group in groups {
        add(format!("<text x=\"{LEFT}\" y=\"{}\">{}</text>", y - 2.0, group.label));
        let longest = match scale {
            Scale::PerGroup => group.longest(),
            Scale::Shared => longest_of_all,
        };
        for &(system, value) in &group.values {
            y += LEADING;
            let length = value / longest * (WIDTH - LEFT - RIGHT);
            let colour = colour(system);
            add(format!("<text x=\"{}\" y=\"{y}\" text-anchor=\"end\">{}</text>", LEFT - 6.0, system.title()));
            add(format!(
                "<rect x=\"{LEFT}\" y=\"{}\" width=\"{length:.1}\" height=\"12\" fill=\"{colour}\"/>",
                y - 10.0
            ));
            add(format!("<text x=\"{:.1}\" y=\"{y}\">{}</text>", LEFT + length + 6.0, number(value, group.decimals)));
        }
        y += 1.8 * LEADING;
    }
    frame(title, y - LEADING) + &body + "</svg>\n"
}

/// The beginning of a chart.
fn frame(title: &str, height: f64) -> String {
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {WIDTH} {height}\" font-family=\"sans-serif\" font-size=\"12\">\n\
         <rect width=\"100%\" height=\"100%\" fill=\"white\"/>\n\
         <text x=\"{LEFT}\" y=\"20\" font-size=\"14\">{title}</text>\n"
    )
}

/// A power of ten with a unit prefix.
fn short(value: f64) -> String {
    match value {
        value if value >= 1e6 => format!("{} M", value / 1e6),
        value if value >= 1e3 => format!("{} k", value / 1e3),
        value => format!("{value}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_ratios_are_equal_distances() {
        let axis = Axis::over(&[3.0, 500.0], (0.0, 300.0)).widened();
        assert!((axis.at(10.0) - 100.0).abs() < 1e-9 && (axis.at(100.0) - 200.0).abs() < 1e-9);
        let ticks: Vec<String> = axis.powers().map(short).collect();
        assert_eq!(ticks, ["1", "10", "100", "1 k"]);
    }

    #[test]
    fn bars_are_proportional_to_their_values() {
        let group = |values: &[(System, f64)]| Bars { label: "load".to_owned(), decimals: 0, values: values.to_vec() };
        let groups = [group(&[(System::Raftd, 1.0), (System::Valkey, 2.0)]), group(&[(System::Raftd, 4.0)])];
        let widths = |scale| {
            let svg = draw_bars("title", &groups, scale);
            svg.split(" width=\"").skip(2).map(|rest| rest.split('"').next().unwrap().to_owned()).collect::<Vec<_>>()
        };
        assert_eq!(widths(Scale::PerGroup), ["283.0", "566.0", "566.0"]);
        assert_eq!(widths(Scale::Shared), ["141.5", "283.0", "566.0"]);
    }

    #[test]
    fn every_name_and_positive_point_is_drawn() {
        let line = |system, points: &[(f64, f64)]| Line { system, points: points.to_vec() };
        let lines = [line(System::Raftd, &[(1.0, 10.0), (10.0, 100.0)]), line(System::Etcd, &[(1.0, 0.0), (1.0, 5.0)])];
        let svg = draw("title", "across", &lines);
        assert_eq!(svg.matches("<circle").count(), 3);
        assert!(svg.contains(">raftd</text>") && svg.contains(">etcd</text>") && svg.ends_with("</svg>\n"));
        assert!(!svg.contains("NaN") && !svg.contains("inf"), "{svg}");
        assert!(!draw("nothing", "", &[]).contains("NaN"));
    }
}
