// This script draws the chart. It follows the constants EVENTS and DATA, which html.go writes,
// and precedes page.js. Times are in milliseconds since the Unix epoch, or 0 if unknown.

// An event is an array. These are the indexes into the result of pageRow.cells.
const OFFSET = 0;
const LAST_OFFSET = 1;
const TIME = 2;
const LAST_TIME = 3;
const EPOCH = 4; // negative if unknown
const CONTROLLER = 5; // negative if unknown
const KIND = 6; // an index into DATA.kinds
const TEXT = 7;
const NODES = 8;
const TOPICS = 9; // indexes into DATA.topics
const COPIES = 10; // indexes into DATA.copies; empty unless some copies lack the event
const HISTORY = 11; // an index into DATA.histories; 0 is the main history
const PARTITIONS = 12; // for each topic, IDs such as "0-11,14", or ANY_PARTITION; may be empty
const LEVEL = 13; // an element of LEVELS
const GROUP_SIZE = 14; // the number of events that were grouped into this one

const ANY_PARTITION = "*";
const LEVELS = ["info", "good", "warn", "bad"]; // by increasing severity

const SECOND = 1000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

const $ = (id) => document.getElementById(id);
const events = EVENTS;
const kinds = DATA.kinds;
const terms = DATA.terms.filter((term) => term.from > 0);
const timedEvents = events.filter((event) => event[TIME] > 0);
const hasDiverged = DATA.histories.length > 1;
const histories = hasDiverged ? DATA.histories : [];

const severityOf = (event) => LEVELS.indexOf(event[LEVEL]);
const concernsNode = (event, id) => event[CONTROLLER] === id || event[NODES].includes(id);

// The lanes

const historyLaneID = (history) => "history " + history;
const isHistoryLane = (lane) => "history" in lane;

function roleOf(id) {
  if (!DATA.brokers.includes(id)) return "controller";
  return DATA.controllers.includes(id) ? "node" : "broker";
}

// listLanes returns one lane per history if the logs diverge, followed by one lane per node.
function listLanes() {
  const list = [];
  for (const history of histories.keys()) {
    list.push({ id: historyLaneID(history), history, label: "log of " + DATA.owners[history] });
  }
  for (const id of new Set([...DATA.controllers, ...DATA.brokers])) {
    list.push({ id, label: roleOf(id) + " " + id });
  }
  return list;
}

const lanes = listLanes();
const laneIndexByID = new Map(lanes.map((lane, index) => [lane.id, index]));

// The time axis

// These outages are never idle periods, although the log may have no events during them.
const clientOutages = DATA.outages.map(({ event }) => event).filter((event) => {
  return event[TIME] > 0 && (event[TOPICS].length > 0 || kinds[event[KIND]] === "quorum-leaderless");
});

// findPeriod returns the first and last time of the log, which are at least a second apart.
function findPeriod() {
  let from = Infinity;
  let to = -Infinity;
  for (const event of timedEvents.concat(clientOutages)) {
    from = Math.min(from, event[TIME]);
    to = Math.max(to, event[LAST_TIME]);
  }
  for (const term of terms) {
    from = Math.min(from, term.from);
    to = Math.max(to, term.to);
  }

  if (from > to) return { from: 0, to: SECOND }; // no time is known
  return { from, to: Math.max(to, from + SECOND) };
}

const period = findPeriod();

// findIdlePeriods returns the long periods without events and outages, in order. Multiplying the
// duration of a period by its scale gives its length on the axis.
function findIdlePeriods() {
  const MIN_COMPRESSION = 8; // a gap that would shrink by a smaller factor keeps its length

  const eventTimes = timedEvents.map((event) => event[TIME]);
  const termTimes = terms.flatMap((term) => [term.from, term.to]);
  // A longer outage would leave no room for the events. It is shortened too, but labeled as an outage.
  const activities = eventTimes.concat(termTimes, period.from, period.to).map((time) => [time, time])
    .concat(clientOutages.map((event) => [event[TIME], event[LAST_TIME]]).filter(([from, to]) => to - from <= HOUR));
  activities.sort((a, b) => a[0] - b[0]);

  const gaps = [];
  let busyTime = period.to - period.from;
  let busyUntil = period.from;
  for (const [from, to] of activities) {
    const duration = from - busyUntil;
    if (duration > SECOND) {
      gaps.push({ from: busyUntil, to: from, duration });
      busyTime -= duration;
    }
    busyUntil = Math.max(busyUntil, to);
  }

  const length = compressedGapLength(gaps, busyTime);
  const longGaps = gaps.filter((gap) => gap.duration > length * MIN_COMPRESSION);
  return longGaps.map((gap) => ({ ...gap, scale: length / gap.duration }));
}

// compressedGapLength returns the length at which a gap takes 1/12 of the axis. Compressing the
// gaps shortens the axis, so the calculation is repeated until the result settles.
function compressedGapLength(gaps, busyTime) {
  const AXIS_PARTS = 12;
  const MAX_ROUNDS = 100;

  let length = (period.to - period.from) / AXIS_PARTS;
  for (let round = 0; round < MAX_ROUNDS; round++) {
    let axisLength = busyTime;
    for (const gap of gaps) {
      axisLength += Math.min(gap.duration, length);
    }
    const next = Math.max(SECOND, axisLength / AXIS_PARTS);
    const hasSettled = next > length * 0.99;
    if (hasSettled) break;
    length = next;
  }
  return length;
}

const idlePeriods = findIdlePeriods();

// describeGap returns the word that labels an element of idlePeriods.
function describeGap({ from, to }) {
  return clientOutages.some((event) => event[TIME] < to && from < event[LAST_TIME]) ? "outage" : "quiet";
}

// positionOf converts a time to its position on the compressed axis, in milliseconds.
function positionOf(time) {
  let removed = 0;
  for (const idle of idlePeriods) {
    if (time <= idle.from) break;
    removed += (Math.min(time, idle.to) - idle.from) * (1 - idle.scale);
  }
  return time - removed;
}

// timeAt is the inverse of positionOf.
function timeAt(position) {
  let removed = 0;
  for (const idle of idlePeriods) {
    const start = idle.from - removed;
    const end = start + idle.duration * idle.scale;
    if (position <= start) break;
    if (position < end) return idle.from + (position - start) / idle.scale;
    removed += idle.duration * (1 - idle.scale);
  }
  return position + removed;
}

const axisMargin = (positionOf(period.to) - positionOf(period.from)) * 0.01;
const fullView = { from: positionOf(period.from) - axisMargin, to: positionOf(period.to) + axisMargin };

// The state of the page, which page.js changes

let view = { ...fullView }; // the positions at the left and right edge of the chart
let shown = [...events.keys()]; // the indexes of the events that pass the filters
let picked = -1; // the index of the selected event, or -1

function isInView(time) {
  const position = positionOf(time);
  return position >= view.from && position <= view.to;
}

// The layout, in CSS pixels. From top to bottom: the lanes, the plots and the axis. The axis has its
// own canvas, which stays in view while the rest scrolls.

const PLOT_LABELS = ["epoch", "under-replicated", "no leader", "events"];
const CHART_LEFT = hasDiverged ? 150 : 110; // the labels are to the left of the chart
const LABEL_LEFT = 14;
const LABEL_RIGHT = CHART_LEFT - 4;
const RIGHT_MARGIN = 10;
const LANE_HEIGHT = 20;
const PLOT_HEIGHT = 46;
const PEAK_HEIGHT = PLOT_HEIGHT - 8; // of the highest value in a plot
const AXIS_HEIGHT = 22;
const IDLE_LABEL_HEIGHT = 16;

const laneTop = (index) => index * LANE_HEIGHT;
const plotTop = (index) => laneTop(lanes.length) + index * PLOT_HEIGHT;
const canvasHeight = plotTop(PLOT_LABELS.length);
const axisHeight = AXIS_HEIGHT + (idlePeriods.length > 0 ? IDLE_LABEL_HEIGHT : 0);

const canvas = $("lanes");
canvas.style.height = canvasHeight + "px";
const axisCanvas = $("axis");
axisCanvas.style.height = axisHeight + "px";

const chartWidth = () => canvas.clientWidth - CHART_LEFT - RIGHT_MARGIN;

// x converts a time to a horizontal coordinate on the canvas.
const x = (time) => CHART_LEFT + (positionOf(time) - view.from) / (view.to - view.from) * chartWidth();

// Drawing

const color = (name) => getComputedStyle(document.documentElement).getPropertyValue("--" + name);

const twoLeaderEvents = timedEvents.filter((event) => kinds[event[KIND]] === "two-leaders");

// A broker that is still fenced has no end time.
const fencedPeriods = DATA.fenced
  .map((fence) => ({ ...fence, to: fence.to || period.to }))
  .filter((fence) => fence.to >= period.from);

// clear empties a canvas, and returns a context that draws on it in CSS pixels.
function clear(element) {
  const ratio = devicePixelRatio || 1;
  element.width = element.clientWidth * ratio;
  element.height = element.clientHeight * ratio;

  const ctx = element.getContext("2d");
  ctx.setTransform(ratio, 0, 0, ratio, 0, 0);
  ctx.font = "11px system-ui, sans-serif";
  ctx.textBaseline = "middle";
  return ctx;
}

// draw redraws the whole chart.
function draw() {
  const width = canvas.clientWidth;
  const ctx = clear(canvas);
  drawLanes(ctx, width);
  drawEvents(ctx);
  const peaks = drawPlots(ctx, width);
  hatchIdlePeriods(ctx);
  drawSelection(ctx);
  drawLabels(ctx, peaks);

  const axisCtx = clear(axisCanvas);
  drawAxis(axisCtx, width);
  labelIdlePeriods(axisCtx);
}

function drawSelection(ctx) {
  const time = picked >= 0 ? events[picked][TIME] : 0;
  if (time <= 0) return;
  ctx.fillStyle = color("fg");
  ctx.fillRect(x(time) - 1, 0, 2, canvasHeight);
}

// drawLabels names the lanes and plots, and erases whatever was drawn to the left of the chart.
// peaks has the highest value of each plot. At the right edge, it would read as the latest value.
function drawLabels(ctx, peaks) {
  const LINE_HEIGHT = 14;

  ctx.clearRect(0, 0, LABEL_RIGHT, canvasHeight);
  ctx.fillStyle = color("fg");
  for (const [index, lane] of lanes.entries()) {
    ctx.fillText(fitLabel(ctx, lane.label), LABEL_LEFT, laneTop(index) + LANE_HEIGHT / 2);
  }
  for (const [index, label] of PLOT_LABELS.entries()) {
    const middle = plotTop(index) + PLOT_HEIGHT / 2;
    ctx.fillStyle = color("fg");
    ctx.fillText(label, LABEL_LEFT, middle - LINE_HEIGHT / 2);
    ctx.fillStyle = color("soft");
    ctx.fillText("max " + peaks[index], LABEL_LEFT, middle + LINE_HEIGHT / 2);
  }
}

// fitLabel shortens a label that would reach into the chart.
function fitLabel(ctx, label) {
  while (ctx.measureText(label).width > LABEL_RIGHT - LABEL_LEFT) {
    label = label.slice(0, -2) + "…";
  }
  return label;
}

// drawBar draws a rectangle between two times. It is at least one pixel wide.
function drawBar(ctx, { from, to, top, height, fill, alpha = 1 }) {
  if (x(to) < CHART_LEFT) return;
  const left = Math.max(x(from), CHART_LEFT);
  const right = Math.max(x(to), left + 1);

  ctx.globalAlpha = alpha;
  ctx.fillStyle = color(fill);
  ctx.fillRect(left, top, right - left, height);
  ctx.globalAlpha = 1;
}

// drawLaneBar draws a bar in the lane with the given ID, if there is such a lane.
function drawLaneBar(ctx, id, bar) {
  if (!laneIndexByID.has(id)) return;
  drawBar(ctx, { ...bar, top: laneTop(laneIndexByID.get(id)) + 3, height: LANE_HEIGHT - 6 });
}

function drawLanes(ctx, width) {
  ctx.fillStyle = color("lane");
  for (let index = 0; index < lanes.length; index += 2) {
    ctx.fillRect(CHART_LEFT, laneTop(index), width, LANE_HEIGHT);
  }

  for (const [index, history] of histories.entries()) {
    drawHistory(ctx, index, history);
  }
  for (const term of terms) {
    drawLaneBar(ctx, term.leader, { from: term.from, to: term.to, fill: "good", alpha: 0.35 });
  }
  for (const fence of fencedPeriods) {
    drawLaneBar(ctx, fence.id, { from: fence.from, to: fence.to, fill: "bad", alpha: 0.25 });
  }
  for (const event of twoLeaderEvents) {
    for (const id of event[NODES]) {
      drawLaneBar(ctx, id, { from: event[TIME], to: event[LAST_TIME], fill: "split", alpha: 0.9 });
    }
  }
}

// drawHistory draws the bar of a history, and the line on which it branches off the main history.
function drawHistory(ctx, index, history) {
  const id = historyLaneID(index);
  if (index === 0) {
    drawLaneBar(ctx, id, { from: period.from, to: history.end, fill: "info", alpha: 0.35 });
    return;
  }

  drawLaneBar(ctx, id, { from: history.time, to: history.end, fill: "split", alpha: 0.35 });
  if (history.time <= 0) return;

  const divergedAt = history.left > 0 ? history.left : history.time;
  const middle = laneTop(index) + LANE_HEIGHT / 2;
  drawBar(ctx, { from: divergedAt, to: divergedAt, top: 3, height: middle - 3, fill: "split" });
  drawBar(ctx, { from: divergedAt, to: history.time, top: middle, height: 1, fill: "split" });
}

// drawEvents draws at most one tick per lane and pixel, with the highest severity, so the cost
// of drawing is bounded by the chart's width.
function drawEvents(ctx) {
  const KEYS_PER_LANE = 65536; // more than the width of any canvas

  const severityByKey = new Map();
  for (const index of shown) {
    const event = events[index];
    if (!isInView(event[TIME])) continue;

    const pixel = Math.round(x(event[TIME]));
    const severity = severityOf(event);
    const nodes = event[NODES].length > 0 ? event[NODES] : [event[CONTROLLER]];
    for (const id of [...nodes, historyLaneID(event[HISTORY])]) {
      if (!laneIndexByID.has(id)) continue;
      const key = laneIndexByID.get(id) * KEYS_PER_LANE + pixel;
      severityByKey.set(key, Math.max(severity, severityByKey.get(key) ?? severity));
    }
  }

  const fills = LEVELS.map(color);
  for (const [key, severity] of severityByKey) {
    const laneIndex = Math.floor(key / KEYS_PER_LANE);
    const pixel = key % KEYS_PER_LANE;
    ctx.fillStyle = fills[severity];
    ctx.fillRect(pixel - 1, laneTop(laneIndex) + 2, 2, LANE_HEIGHT - 4);
  }
}

// drawPlots draws the plots in the order of PLOT_LABELS, and returns the highest value of each.
function drawPlots(ctx, width) {
  const underReplicated = DATA.health.map((sample) => ({ time: sample.time, value: sample.underReplicated }));
  const offline = DATA.health.map((sample) => ({ time: sample.time, value: sample.offline }));

  return [
    drawEpochs(ctx, width, plotTop(0)),
    drawSteps(ctx, width, plotTop(1), { points: underReplicated, until: period.to, fill: "warn" }),
    drawSteps(ctx, width, plotTop(2), { points: offline, until: period.to, fill: "bad" }),
    drawDensity(ctx, width, plotTop(3)),
  ];
}

// drawColumn draws one pixel of a plot. fraction is 1 for the plot's highest value.
function drawColumn(ctx, pixel, top, fraction) {
  const height = fraction * PEAK_HEIGHT;
  if (height > 0) ctx.fillRect(pixel, top + PLOT_HEIGHT - 1 - height, 1, height);
}

// drawSteps plots points, each of whose values lasts until the next point. It returns the value
// that the full height of the plot represents, which is at least minPeak.
function drawSteps(ctx, width, top, { points, until, fill, minPeak = 0 }) {
  const NO_POINT = -1;

  const highestValues = new Float64Array(Math.ceil(width)).fill(NO_POINT); // by pixel
  const lastValues = new Float64Array(Math.ceil(width)); // by pixel
  let current = 0;
  let peak = minPeak;
  for (const { time, value } of points) {
    peak = Math.max(peak, value);
    const pixel = Math.round(x(time));
    if (pixel < CHART_LEFT) {
      current = value;
    } else if (pixel < highestValues.length) {
      highestValues[pixel] = Math.max(highestValues[pixel], value);
      lastValues[pixel] = value;
    }
  }

  ctx.fillStyle = color("line");
  ctx.fillRect(CHART_LEFT, top + PLOT_HEIGHT - 1, width - CHART_LEFT, 1);

  // Each pixel shows the maximum of its points. A pixel without points repeats the previous value.
  const fullScale = Math.max(peak, 1);
  const lastPixel = Math.min(highestValues.length - 1, x(until));
  ctx.fillStyle = color(fill);
  for (let pixel = CHART_LEFT; pixel <= lastPixel; pixel++) {
    drawColumn(ctx, pixel, top, Math.max(highestValues[pixel], current) / fullScale);
    if (highestValues[pixel] >= 0) current = lastValues[pixel];
  }
  return peak;
}

// drawEpochs plots the epochs of the main history, and those of diverged histories as lines.
// It returns the highest epoch of all histories.
function drawEpochs(ctx, width, top) {
  const mainTerms = terms.filter((term) => term.history === 0);
  const points = mainTerms.map((term) => ({ time: term.from, value: term.epoch }));
  const until = mainTerms.length > 0 ? mainTerms[mainTerms.length - 1].to : period.to;
  const peak = terms.reduce((highest, term) => Math.max(highest, term.epoch), 0);
  drawSteps(ctx, width, top, { points, until, fill: "info", minPeak: peak });

  for (const term of terms) {
    if (term.history === 0) continue;
    const lineTop = top + PLOT_HEIGHT - 2 - term.epoch / Math.max(peak, 1) * PEAK_HEIGHT;
    drawBar(ctx, { from: term.from, to: term.to, top: lineTop, height: 3, fill: "split" });
  }
  return peak;
}

// drawDensity plots the number of events per pixel, and returns the highest. A group is spread
// evenly over its time range.
function drawDensity(ctx, width, top) {
  const counts = new Float64Array(Math.ceil(width)); // by pixel
  for (const index of shown) {
    const event = events[index];
    const from = Math.round(x(event[TIME]));
    const to = event[GROUP_SIZE] > 1 ? Math.round(x(event[LAST_TIME])) : from;
    const eventsPerPixel = event[GROUP_SIZE] / (to - from + 1);
    const lastPixel = Math.min(to, counts.length - 1);
    for (let pixel = Math.max(from, CHART_LEFT); pixel <= lastPixel; pixel++) {
      counts[pixel] += eventsPerPixel;
    }
  }

  const peak = Math.max(...counts);
  const fullScale = Math.max(peak, 1);
  ctx.fillStyle = color("info");
  for (const [pixel, count] of counts.entries()) {
    drawColumn(ctx, pixel, top, count / fullScale);
  }
  return Math.ceil(peak);
}

// The possible intervals between the marks of the axis.
const AXIS_STEPS = [
  1, 10, 100,
  SECOND, 5 * SECOND, 15 * SECOND,
  MINUTE, 5 * MINUTE, 15 * MINUTE,
  HOUR, 4 * HOUR, 12 * HOUR,
  DAY, 7 * DAY, 30 * DAY, 365 * DAY,
];

// formatDateTime returns a time such as "2026-11-21 06:20:33.974", in UTC.
const formatDateTime = (time) => new Date(time).toISOString().slice(0, -1).replace("T", " ");

// formatMark returns the parts of a time that distinguish marks at intervals of step.
function formatMark(time, step) {
  const text = formatDateTime(time);
  if (step >= DAY) return text.slice(0, 10); // 2026-11-21
  if (step >= MINUTE) return text.slice(5, 16); // 11-21 06:20
  if (step >= SECOND) return text.slice(11, 19); // 06:20:33
  return text.slice(11, 23); // 06:20:33.974
}

// listAxisMarks returns the candidates for the marks of the axis, the most important ones first.
function listAxisMarks(width) {
  const MIN_STEP_WIDTH = 110;

  const marks = [];
  for (const idle of idlePeriods) {
    marks.push({ time: idle.to, text: formatDateTime(idle.to).slice(5, 19) }); // 11-21 06:20:33
  }

  const isWideEnough = (step) => (view.to - view.from) / step < width / MIN_STEP_WIDTH;
  const step = AXIS_STEPS.find(isWideEnough) ?? AXIS_STEPS[AXIS_STEPS.length - 1];
  for (let position = view.from; position <= view.to; position += step) {
    const time = Math.ceil(timeAt(position) / step) * step;
    const isIdle = idlePeriods.some((idle) => time > idle.from && time < idle.to);
    if (!isIdle) marks.push({ time, text: formatMark(time, step) });
  }
  return marks;
}

function drawAxis(ctx, width) {
  const MARK_WIDTH = 92;

  const drawnAt = [];
  ctx.fillStyle = color("soft");
  for (const mark of listAxisMarks(width)) {
    const left = x(mark.time);
    const isOutside = left < CHART_LEFT || left > width - 20;
    const overlaps = drawnAt.some((other) => Math.abs(other - left) < MARK_WIDTH);
    if (isOutside || overlaps) continue;

    drawnAt.push(left);
    ctx.fillRect(left, 0, 1, 5);
    ctx.fillText(mark.text, left + 3, 12);
  }
}

function formatDuration(duration) {
  if (duration >= DAY) return Math.round(duration / DAY) + " d";
  if (duration >= HOUR) return Math.round(duration / HOUR) + " h";
  if (duration >= MINUTE) return Math.round(duration / MINUTE) + " min";
  return Math.round(duration / SECOND) + " s";
}

// idleBounds returns the horizontal coordinates of the visible part of an idle period.
const idleBounds = (idle) => ({ left: Math.max(CHART_LEFT, x(idle.from)), right: Math.min(canvas.clientWidth, x(idle.to)) });

// hatchIdlePeriods marks the periods that are compressed on the time axis.
function hatchIdlePeriods(ctx) {
  const HATCH_SPACING = 6;

  ctx.globalAlpha = 0.6;
  ctx.fillStyle = color("line");
  for (const { left, right } of idlePeriods.map(idleBounds)) {
    for (let pixel = left + 2; pixel < right; pixel += HATCH_SPACING) {
      ctx.fillRect(pixel, 0, 1, canvasHeight);
    }
  }
  ctx.globalAlpha = 1;
}

// labelIdlePeriods writes the durations of those periods below the marks of the axis.
function labelIdlePeriods(ctx) {
  const MIN_LABELED_WIDTH = 24;

  ctx.fillStyle = color("soft");
  for (const idle of idlePeriods) {
    const { left, right } = idleBounds(idle);
    const label = describeGap(idle) + " " + formatDuration(idle.duration);
    if (right - left > MIN_LABELED_WIDTH) ctx.fillText(label, left + 3, axisHeight - 9);
  }
}
