// This script draws the chart as SVG. All horizontal coordinates are percentages, so the browser can
// scale the chart to the paper. The width in pixels only decides how much detail fits.
//
// A frame has the view, its period, the width, and the functions of scaleOf.

const CHARACTER_WIDTH = 6.5; // of the chart's small text, in pixels

const percent = (fraction) => (fraction * 100).toFixed(3) + "%";

function createSVG(tag, attributes, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

// createPath returns a path whose horizontal unit is a pixel of the frame, and whose height is 100.
function createPath(frame, style, steps) {
  const viewport = { viewBox: `0 0 ${frame.width} 100`, preserveAspectRatio: "none" };
  return createSVG("svg", viewport, createSVG("path", { class: style, d: steps.join("") }));
}

// mergeSpans joins the spans whose bars would touch, so the width limits the number of bars. Each bar
// has the total length of its pauses.
function mergeSpans(frame, spans) {
  const MIN_GAP = 2; // in pixels

  const bars = [];
  for (const { from, to } of spans.filter((span) => overlaps(span, frame.period)).sort((a, b) => a.from - b.from)) {
    const bar = { from, to: Math.max(from, to), pauses: 0, left: frame.fractionOf(from), right: frame.fractionOf(to) };
    const last = bars.at(-1);
    if (last && (bar.left - last.right) * frame.width < MIN_GAP) {
      last.pauses += Math.max(bar.from - last.to, 0);
      last.to = Math.max(last.to, bar.to);
      last.right = Math.max(last.right, bar.right);
    } else {
      bars.push(bar);
    }
  }
  return bars;
}

// createBar returns a bar, which links to its period if it is wide enough to click.
function createBar(frame, { style, title, captions = [] }, bar) {
  const MIN_LINK_WIDTH = 3;

  const width = Math.max(bar.right - bar.left, 1 / frame.width);
  const left = Math.min(bar.left, 1 - width); // an outage can begin with the last record
  const rect = createSVG("rect", { class: style, x: percent(left), width: percent(width), y: 3, height: 14 });
  const pixels = width * frame.width;
  if (pixels < MIN_LINK_WIDTH) return rect;

  // A thousand short stalls must not look like one that lasted for weeks.
  rect.classList.toggle("sparse", bar.pauses > (bar.to - bar.from) / 2);

  const times = `from ${formatTime(bar.from)} to ${formatTime(bar.to)}${bar.pauses > 0 ? ", with pauses" : ""}`;
  // The keyboard has the buttons and the incidents, and would need hundreds of steps to pass the bars.
  const attributes = { href: linkToPeriod(frame.view, bar), tabindex: -1 };
  const link = createSVG("a", attributes, createSVG("title", {}, `${title} ${times}`), rect);
  const caption = captions.find((text) => (text.length + 1) * CHARACTER_WIDTH < pixels);
  if (caption) link.append(createSVG("text", { class: "caption", x: percent(left), dx: 4, y: 14 }, caption));
  return link;
}

// createMarks returns a tick below the bars for each pixel with events. The most severe is on top.
function createMarks(frame, events) {
  const byLevel = Map.groupBy(events, (event) => event[LEVEL]);
  return LEVELS.filter((level) => byLevel.has(level)).map((level) => {
    const pixels = new Set(byLevel.get(level).map((event) => Math.round(frame.fractionOf(event[TIME]) * frame.width)));
    return createPath(frame, "mark " + level, [...pixels].map((pixel) => `M${pixel} 78V100`));
  });
}

function createElectionMarks(frame, events) {
  const byPixel = Map.groupBy(events, (event) => Math.round(frame.fractionOf(event[TIME]) * frame.width));
  return [...byPixel].map(([pixel, [event]]) => {
    const dot = createSVG("circle", { class: "unclean", cx: percent(pixel / frame.width), cy: 18, r: 4 });
    const attributes = { href: addressOf({ ...frame.view, event: idOf(event) }), tabindex: -1 };
    return createSVG("a", attributes, createSVG("title", {}, event[TEXT]), dot);
  });
}

function createRow(className, label, description, shapes) {
  const track = createSVG("svg", { class: "track", role: "img", "aria-label": description }, ...shapes);
  return create("div", { className }, create("div", { className: "label" }, ...label), track);
}

function createLane(frame, lane) {
  const bars = lane.layers.flatMap((layer) => {
    return mergeSpans(frame, layer.spans).map((bar) => createBar(frame, layer, bar));
  });
  const shapes = [...bars, ...createMarks(frame, lane.marks), ...createElectionMarks(frame, lane.unclean ?? [])];

  let label = lane.label;
  if (lane.filter) label = create("a", { href: addressOf({ ...frame.view, ...lane.filter, event: "" }) }, label);
  return createRow("lane", [label], `periods of ${lane.label}`, shapes);
}

// createOmission counts the lanes that are left out, and links to the view with more or fewer lanes.
function createOmission(view, { shown, omitted }, noun, shortLimit) {
  const isExtended = view.lanes === "all";
  if (omitted === 0 && shown.length <= shortLimit) return [];

  const href = addressOf({ ...view, lanes: isExtended ? "" : "all", event: "" });
  const link = create("a", { href, className: "screen-only" }, isExtended ? "Show fewer lanes" : "Show more lanes");
  const count = omitted > 0 ? `${formatCount(omitted, "more " + noun)} not shown; the most affected are above. ` : "";
  return [create("p", { className: "omission soft" }, count, link)];
}

// createPlot plots one count of DATA.health. A pixel shows its highest value, so short peaks stay visible.
function createPlot(frame, key, name, style) {
  const highest = new Array(frame.width).fill(0);
  for (const [i, sample] of DATA.health.entries()) {
    const span = { from: sample.time, to: DATA.health[i + 1]?.time ?? STATE_END };
    if (sample[key] === 0 || !overlaps(span, frame.period)) continue;
    const [first, last] = [span.from, span.to].map((time) => Math.floor(frame.fractionOf(time) * (frame.width - 1)));
    for (let pixel = first; pixel <= last; pixel++) highest[pixel] = Math.max(highest[pixel], sample[key]);
  }

  const peak = Math.max(...highest);
  const steps = highest.map((value) => `V${(100 - 88 * value / Math.max(peak, 1)).toFixed(1)}h1`);
  const label = [name, " ", create("span", { className: "soft" }, `max\u00a0${formatNumber(peak)}`)];
  return createRow("plot", label, `${name} partitions`, [createPath(frame, style, ["M0 100", ...steps, "V100Z"])]);
}

// The possible intervals between the marks of the axis.
const AXIS_STEPS = [
  10, 100, 500,
  SECOND, 2 * SECOND, 5 * SECOND, 15 * SECOND, 30 * SECOND,
  MINUTE, 2 * MINUTE, 5 * MINUTE, 15 * MINUTE, 30 * MINUTE,
  HOUR, 4 * HOUR, 12 * HOUR,
  DAY, 2 * DAY, 7 * DAY, 30 * DAY, 365 * DAY,
];

// formatMark returns the parts of a time that distinguish marks at intervals of step.
function formatMark(time, step) {
  const text = new Date(time).toISOString().replace("T", " ");
  if (step >= DAY) return text.slice(0, 10); // 2026-11-21
  if (step >= HOUR) return text.slice(5, 16); // 11-21 06:00
  if (step >= MINUTE) return text.slice(11, 16); // 06:20
  if (step >= SECOND) return text.slice(11, 19); // 06:20:33
  return text.slice(11, 23); // 06:20:33.974
}

// listAxisMarks returns the candidates for the marks of the axis, the most important ones first.
function listAxisMarks({ period, width }) {
  const MIN_STEP_WIDTH = 75;

  // The date can have changed during an idle period.
  const marks = IDLE_PERIODS.map((idle) => ({ time: idle.to, text: formatMark(idle.to, HOUR) }));

  const start = positionOf(period.from);
  const length = positionOf(period.to) - start;
  const step = AXIS_STEPS.find((step) => length / step < width / MIN_STEP_WIDTH) ?? length;
  for (let position = start; position <= start + length; position += step) {
    const time = Math.ceil(timeAt(position) / step) * step;
    const isIdle = IDLE_PERIODS.some((idle) => time > idle.from && time < idle.to);
    if (!isIdle) marks.push({ time, text: formatMark(time, step) });
  }
  return marks.filter(({ time }) => time > 0 && time >= period.from && time <= period.to);
}

function createAxis(frame) {
  const placed = [];
  for (const { time, text } of listAxisMarks(frame)) {
    const from = frame.fractionOf(time) * frame.width;
    const mark = { from, to: from + (text.length + 1) * CHARACTER_WIDTH, text };
    if (mark.to <= frame.width && !placed.some((other) => overlaps(other, mark))) placed.push(mark);
  }
  return placed.flatMap(({ from, text }) => {
    const x = percent(from / frame.width);
    return [createSVG("line", { x1: x, x2: x, y2: 18 }), createSVG("text", { x, dx: 3, y: 15 }, text)];
  });
}

function formatRoughly(duration) {
  if (duration >= DAY) return Math.round(duration / DAY) + " d";
  if (duration >= HOUR) return Math.round(duration / HOUR) + " h";
  if (duration >= MINUTE) return Math.round(duration / MINUTE) + " min";
  return Math.round(duration / SECOND) + " s";
}

// createOverlay returns what crosses all lanes: the compressed periods, and the selected event.
function createOverlay(frame, selected) {
  const shapes = [];
  for (const idle of IDLE_PERIODS.filter((idle) => overlaps(idle, frame.period))) {
    const left = frame.fractionOf(idle.from);
    const width = frame.fractionOf(idle.to) - left;
    shapes.push(createSVG("rect", { class: "idle", x: percent(left), width: percent(width), height: "100%" }));

    const length = formatRoughly(Math.min(idle.to, frame.period.to) - Math.max(idle.from, frame.period.from));
    if (length.length * CHARACTER_WIDTH < width * frame.width) {
      shapes.push(createSVG("text", { x: percent(left + width / 2), y: -3, "text-anchor": "middle" }, length));
    }
  }
  if (selected?.[TIME] >= frame.period.from) {
    const x = percent(frame.fractionOf(selected[TIME]));
    shapes.push(createSVG("line", { class: "selected", x1: x, x2: x, y2: "100%" }));
  }
  return shapes;
}

// drawChart draws a view, which selects the given events.
function drawChart(view, events, width) {
  const period = periodOf(view);
  const frame = { view, period, width: Math.max(Math.round(width), 1), ...scaleOf(period) };
  const { quorum, brokers, topics } = listLanes(view, events);
  const group = (lanes, ...rest) => create("div", {}, ...lanes.map((lane) => createLane(frame, lane)), ...rest);

  $("lanes").replaceChildren(
    group(quorum),
    group(brokers.shown, ...createOmission(view, brokers, "broker", LANE_LIMITS.brokers)),
    group(topics.shown, ...createOmission(view, topics, "topic", LANE_LIMITS.topics)),
    group([],
      createPlot(frame, "underReplicated", "under-replicated", "under-replicated"),
      createPlot(frame, "offline", "offline", "offline")),
  );
  $("axis").replaceChildren(...createAxis(frame));
  $("overlay").replaceChildren(...createOverlay(frame, findEvent(view.event)));

  // The legend explains only what the chart has.
  for (const entry of $("legend").children) {
    entry.hidden = !$("plots").querySelector("." + entry.dataset.style);
  }
}
