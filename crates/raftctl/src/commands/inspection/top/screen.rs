//! The layout on a terminal. A small one loses the charts first, and the nodes last. Colour only repeats what the text says.

use std::time::{Duration, Instant};

use ratatui::buffer::Buffer;
use ratatui::layout::Constraint::{Fill, Length};
use ratatui::layout::{Layout, Margin, Rect};
use ratatui::style::{Color, Style, Stylize};
use ratatui::text::{Line, Span, Text};
use ratatui::widgets::{Block, BorderType, LineGauge, RenderDirection, Sparkline, Widget};

use super::columns;
use super::figures::{Activity, Figures, Node};
use super::protocol::Piece;
use crate::output::escape::harmless;
use crate::output::units;

/// The least size of a chart, with its border.
const CHART_HEIGHT: u16 = 4;
const CHART_WIDTH: u16 = 24;

/// Terms take these in turn, as in the live view.
const TERM_COLOURS: [Color; 4] = [Color::Blue, Color::Red, Color::Yellow, Color::Green];

struct Chart {
    title: &'static str,
    colour: Color,
    value: fn(&Activity) -> Option<f64>,
    unit: fn(f64) -> String,
}

const CHARTS: [[Chart; 2]; 2] = [
    [
        Chart { title: "writes/s", colour: Color::Green, value: |all| Some(all.writes.per_s()), unit: units::count },
        Chart { title: "reads/s", colour: Color::Cyan, value: |all| Some(all.reads.per_s()), unit: units::count },
    ],
    [
        Chart {
            title: "write p99",
            colour: Color::Magenta,
            value: |all| all.writes.quantile_us(0.99),
            unit: units::latency,
        },
        Chart {
            title: "read p99",
            colour: Color::Blue,
            value: |all| all.reads.quantile_us(0.99),
            unit: units::latency,
        },
    ],
];

pub(super) fn draw(buffer: &mut Buffer, figures: &Figures, interval: Duration, has_colour: bool) {
    let mut free = buffer.area;
    let nodes = nodes(figures, free.width.saturating_sub(2));
    let parts =
        [nodes, logs(figures, free.width.saturating_sub(2)), coloured(figures.protocol.changes(Instant::now()))];
    let height = |text: &Text<'_>| u16::try_from(text.height()).unwrap_or(u16::MAX);
    let gap = u16::from(parts.iter().map(height).fold(free.height, u16::saturating_sub) >= 3 * CHART_HEIGHT);
    let mut take = |height: u16, gap: u16| {
        let taken = Rect { height: height.min(free.height), ..free };
        let used = height.saturating_add(gap).min(free.height);
        free = Rect { y: free.y + used, height: free.height - used, ..free };
        taken.inner(Margin::new(1, 0))
    };
    header(figures).render(take(1, gap), buffer);
    for part in parts.iter().filter(|part| part.height() > 0) {
        part.render(take(height(part), gap), buffer);
    }
    draw_store(buffer, take(1, 0), figures);
    if let Some(redis) = columns::redis(figures) {
        Line::from(redis).render(take(1, 0), buffer);
    }
    let [charts, footer_area] = Layout::vertical([Fill(1), Length(1)]).areas(free);
    draw_charts(buffer, charts, figures);
    footer(figures, interval).render(footer_area, buffer);
    if !has_colour {
        buffer.set_style(buffer.area, Style::new().fg(Color::Reset));
    }
}

fn header(figures: &Figures) -> Line<'static> {
    let colour = if figures.cluster.leader.is_some() { Color::Reset } else { Color::Red };
    let cluster = figures.cluster.cluster.as_deref().map(|id| format!("  cluster {:.8}", harmless(id)));
    Line::from_iter([
        "raftd  ".cyan().bold(),
        columns::summary(figures).fg(colour).bold(),
        cluster.unwrap_or_default().dim(),
    ])
}

fn nodes(figures: &Figures, width: u16) -> Text<'static> {
    let style = |node: Node<'_>| {
        if node.report.status.is_none() {
            Style::new().red()
        } else if node.statistics.is_some_and(|statistics| statistics.not_ready.is_some()) {
            Style::new().yellow()
        } else if figures.cluster.leader == Some(node.report.id) {
            Style::new().green().bold()
        } else {
            Style::new()
        }
    };
    let styles = [Style::new().reversed()].into_iter().chain(figures.nodes().map(style));
    let rows =
        columns::table(figures, width.into()).into_iter().zip(styles).map(|(row, style)| Line::styled(row, style));
    rows.chain(columns::warnings(figures).into_iter().map(|warning| Line::from(warning).yellow())).collect()
}

fn logs(figures: &Figures, width: u16) -> Text<'static> {
    let mut text = coloured(figures.logs(width.into()));
    text.lines.iter_mut().take(1).for_each(|titles| titles.style = Style::new().reversed());
    text
}

fn coloured(lines: Vec<Vec<Piece>>) -> Text<'static> {
    let span = |(text, term): Piece| {
        let colour = term.and_then(|term| TERM_COLOURS.get(term as usize % TERM_COLOURS.len()));
        Span::styled(text, colour.map_or(Style::new(), |colour| Style::new().fg(*colour).bold()))
    };
    lines.into_iter().map(|pieces| pieces.into_iter().map(span).collect::<Line<'_>>()).collect()
}

fn draw_store(buffer: &mut Buffer, area: Rect, figures: &Figures) {
    let Some([keys, history]) = figures.store().map(columns::store) else { return };
    let gauge = |(label, share): (String, f64), colour: Color| {
        LineGauge::default()
            .label(label)
            .ratio(share)
            .filled_symbol("━")
            .filled_style(colour)
            .unfilled_style(Style::new().dim())
    };
    // A full history is normal, a full quota is not.
    let colour = if keys.1 > 0.9 { Color::Red } else { Color::Green };
    if usize::from(area.width) < 2 * keys.0.len() + 2 {
        return gauge(keys, colour).render(area, buffer);
    }
    let [left, right] = Layout::horizontal([Fill(1); 2]).spacing(2).areas(area);
    gauge(keys, colour).render(left, buffer);
    gauge(history, Color::Cyan).render(right, buffer);
}

fn draw_charts(buffer: &mut Buffer, area: Rect, figures: &Figures) {
    let parts = |fitting: u16| vec![Fill(1); fitting.min(2).into()];
    for (row, charts) in Layout::vertical(parts(area.height / CHART_HEIGHT)).split(area).iter().zip(&CHARTS) {
        for (area, chart) in Layout::horizontal(parts(area.width / CHART_WIDTH)).split(*row).iter().zip(charts) {
            draw_chart(buffer, *area, chart, figures);
        }
    }
}

fn draw_chart(buffer: &mut Buffer, area: Rect, chart: &Chart, figures: &Figures) {
    let inner = area.inner(Margin::new(1, 1));
    let values = || figures.trend.iter().take(inner.width.into()).map(|all| all.as_ref().and_then(chart.value));
    let peak = values().flatten().reduce(f64::max);
    let shown = |value: Option<f64>| value.map_or_else(|| "-".to_owned(), chart.unit);
    let latest = format!("{} ", shown(values().next().flatten())).fg(chart.colour).bold();
    let block = Block::bordered()
        .border_type(BorderType::Rounded)
        .border_style(Style::new().dim())
        .title(Line::from_iter([format!(" {} ", chart.title).into(), latest]).not_dim())
        .title_bottom(Line::from(format!(" peak {} ", shown(peak))).right_aligned());
    // A cell has eight steps. Rounding up keeps a small value visible.
    let steps = 8 * u64::from(inner.height);
    let bars = values().map(|value| Some((value? / peak? * steps as f64).ceil() as u64));
    block.render(area, buffer);
    Sparkline::default()
        .data(bars)
        .max(steps)
        .direction(RenderDirection::RightToLeft)
        .fg(chart.colour)
        .render(inner, buffer);
}

fn footer(figures: &Figures, interval: Duration) -> Line<'static> {
    let change = figures.cluster.last_change.as_ref();
    let change =
        change.map(|change| format!("   leader changed in term {}: {}", change.term, harmless(&change.reason)));
    Line::from_iter([" q".bold(), format!(" quit   every {interval:?}{}", change.unwrap_or_default()).dim()])
}
