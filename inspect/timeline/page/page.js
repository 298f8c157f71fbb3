// This script handles the tables of events and outages, the filters and the mouse. It follows page_lanes.js,
// which defines the fields of an event and the state of the page.

const formatTime = (time) => time > 0 ? new Date(time).toISOString() : "";
const topicNames = (event) => event[TOPICS].map((topic) => DATA.topics[topic]);
const copyNames = (event) => event[COPIES].map((copy) => DATA.copies[copy]);

// describe returns the text of an event. If some log copies lack the event, it also names
// either those copies or the others, whichever are fewer.
function describe(event) {
  if (event[COPIES].length === 0) return event[TEXT];

  const missing = DATA.copies.filter((_, copy) => !event[COPIES].includes(copy));
  if (missing.length < event[COPIES].length) return `${event[TEXT]} [not in ${missing.join(", ")}]`;
  return `${event[TEXT]} [only in ${copyNames(event).join(", ")}]`;
}

// The table

const narrowScreen = matchMedia("(max-width: 720px)");
const rowHeight = () => narrowScreen.matches ? 44 : 22; // must match .row in page.html

let renderedScrollTop = 0; // the scroll position for which the rows were created

// renderRows creates the elements for the visible rows. If scrollToRow is given, it first scrolls
// to that element of shown, and keeps a few earlier rows in view.
function renderRows(scrollToRow) {
  const SPARE_ROWS = 5; // above and below the visible rows

  const list = $("list");
  const rows = $("rows");
  const height = rowHeight();
  $("space").style.height = shown.length * height + "px";

  if (scrollToRow !== undefined) {
    rows.style.transform = ""; // the old rows may lie beyond the end of a shorter list
    const earlierRows = Math.floor(list.clientHeight / height / 4);
    list.scrollTop = Math.max(0, scrollToRow - earlierRows) * height;
  }
  renderedScrollTop = list.scrollTop;

  const from = Math.max(0, Math.floor(renderedScrollTop / height) - SPARE_ROWS);
  const count = Math.ceil(list.clientHeight / height) + 2 * SPARE_ROWS;
  rows.style.transform = `translateY(${from * height}px)`;
  rows.replaceChildren(...shown.slice(from, from + count).map(createRow));
}

function createRow(index) {
  const event = events[index];
  const row = document.createElement("div");
  row.className = "row " + event[LEVEL];
  row.classList.toggle("picked", index === picked);
  row.classList.toggle("other", event[HISTORY] > 0);
  row.setAttribute("role", "row");
  row.onclick = () => pick(index);

  const hasSeveralOffsets = event[LAST_OFFSET] > event[OFFSET];
  const offsets = hasSeveralOffsets ? `${event[OFFSET]}-${event[LAST_OFFSET]}` : event[OFFSET];
  const epoch = event[EPOCH] >= 0 ? "e" + event[EPOCH] : "";
  const leader = event[CONTROLLER] >= 0 ? " c" + event[CONTROLLER] : "";
  row.append(
    createCell("time soft", formatTime(event[TIME])),
    createCell("offset", offsets),
    createCell("term soft", epoch + leader),
    createCell("kind", kinds[event[KIND]]),
    createCell("text", describe(event)),
  );
  return row;
}

function createCell(className, text) {
  const cell = document.createElement("span");
  cell.className = className;
  cell.textContent = text;
  cell.setAttribute("role", "cell");
  return cell;
}

// The outages

// renderOutages fills the table of outages, which the page lacks if there are none.
function renderOutages(outages) {
  const MAX_ROWS = 500; // more rows would slow down typing in the search field

  if (DATA.outages.length === 0) return;
  const listed = outages.slice(0, MAX_ROWS);
  $("outage-rows").replaceChildren(...listed.map(createOutageRow));

  let count = "";
  if (listed.length < outages.length) {
    count = `(showing the longest ${listed.length}; search or zoom to see others)`;
  } else if (listed.length < DATA.outages.length) {
    count = `(showing ${listed.length})`;
  }
  $("outage-count").textContent = count;
}

function createOutageRow(outage) {
  const row = document.createElement("tr");
  row.className = outage.event[LEVEL];
  row.onclick = () => pickOutage(outage);
  for (const text of outage.cells) {
    row.insertCell().textContent = text;
  }
  return row;
}

// No event begins the outages of these kinds, so the event that ends them stands in.
const END_KINDS = {
  "quorum-leaderless": ["controller-elected"],
  "partition-stalled": ["broker-fenced", "broker-registered", "directory-failed", "isr-shrunk"],
};

// pickOutage selects the event with which an outage began, and shows the details of the outage.
function pickOutage({ event: outage, cells }) {
  const index = shown.find((index) => {
    const event = events[index];
    const includesStart = event[OFFSET] <= outage[OFFSET] && outage[OFFSET] <= event[LAST_OFFSET];
    const sharesTopic = outage[TOPICS].length === 0 || event[TOPICS].some((topic) => outage[TOPICS].includes(topic));
    const endKinds = END_KINDS[kinds[outage[KIND]]];
    const isRelated = endKinds ? endKinds.includes(kinds[event[KIND]]) : event[KIND] === outage[KIND] && sharesTopic;
    return event[HISTORY] === 0 && includesStart && isRelated;
  });
  if (index !== undefined) pick(index, { scroll: true });

  const [start, end, duration] = cells;
  $("detail").textContent = formatDetails(outage, `start: ${start}; end: ${end}; duration: ${duration}`);
}

// The selection

// select highlights an event and shows its details. The option scroll brings its row into view.
function select(index, { scroll = false } = {}) {
  picked = index;
  $("detail").textContent = formatDetails(events[index]);
  renderRows(scroll ? shown.indexOf(index) : undefined);
  draw();
}

// pick is like select, but also stores a link to the event in the URL fragment.
function pick(index, options) {
  const event = events[index];
  let link = "#offset=" + event[OFFSET];
  if (event[HISTORY] > 0) link += "&history=" + event[HISTORY];

  if (location.hash !== link) history.replaceState(null, "", link);
  select(index, options);
}

function formatTimes(event) {
  const isInstant = event[LAST_TIME] <= event[TIME];
  return formatTime(event[TIME]) + (isInstant ? "" : " to " + formatTime(event[LAST_TIME]));
}

function formatDetails(event, times = formatTimes(event)) {
  const topics = topicNames(event);
  for (const [i, ranges] of event[PARTITIONS].entries()) {
    if (ranges !== ANY_PARTITION) topics[i] += ` (${ranges})`;
  }

  const lines = [times, describe(event)];
  if (topics.length > 0) lines.push("topics: " + topics.join(", "));
  return lines.join("\n");
}

// findEventAt returns the index of the best event of a history for an offset: an event that starts
// at the offset, or else one that includes it, or else the next one. It returns -1 if there is none.
function findEventAt(offset, historyIndex) {
  let best = -1;
  let bestStart = Infinity;
  for (const [index, event] of events.entries()) {
    if (event[HISTORY] !== historyIndex || event[LAST_OFFSET] < offset) continue;
    if (event[OFFSET] === offset) return index;

    const bestIncludesOffset = bestStart < offset;
    if (!bestIncludesOffset && event[OFFSET] < bestStart) {
      best = index;
      bestStart = event[OFFSET];
    }
  }
  return best;
}

// followLink selects the event in the URL fragment, such as #offset=493. For diverged logs,
// &history=1 selects the log.
function followLink() {
  const link = new URLSearchParams(location.hash.slice(1));
  const hasOffset = /^\d+$/.test(link.get("offset") ?? "");
  if (!hasOffset) return;

  const offset = Number(link.get("offset"));
  const index = findEventAt(offset, Number(link.get("history") ?? 0));
  if (index < 0) {
    $("detail").textContent = "No events at or after offset " + offset;
    return;
  }

  if (!shown.includes(index)) resetFilters();
  pick(index, { scroll: true });
}

// The search and the filters

// A search covers an event's text, kind, epoch, controller, topics and log copies.
function searchTextOf(event) {
  const fields = [event[TEXT], kinds[event[KIND]], "e" + event[EPOCH], "c" + event[CONTROLLER]];
  return fields.concat(topicNames(event), copyNames(event)).join(" ").toLowerCase();
}

const searchTexts = events.map(searchTextOf);

// rangesInclude reports whether a list such as "0-11,14" includes a partition ID.
function rangesInclude(ranges, id) {
  if (ranges === ANY_PARTITION) return true;
  return ranges.split(",").some((range) => {
    const [from, to = from] = range.split("-").map(Number);
    return id >= from && id <= to;
  });
}

// concernsPartition reports whether an event has a partition with the given ID, in a topic whose
// lowercase name ends with topicSuffix.
function concernsPartition(event, topicSuffix, id) {
  return event[PARTITIONS].some((ranges, i) => {
    const topic = DATA.topics[event[TOPICS][i]];
    return topic.toLowerCase().endsWith(topicSuffix) && rangesInclude(ranges, id);
  });
}

// parseSearchTerm returns a predicate on an event and its search text. The lowercase word is text, an
// offset, a part of a time (06:21) or a partition (orders-17).
function parseSearchTerm(word) {
  const offset = /^\d+$/.test(word) ? Number(word) : -1;
  const looksLikeTime = /^[\dt:.z-]*\d[:-]\d[\dt:.z-]*$/.test(word);
  const partition = /^(?<topic>.+)-(?<id>\d+)$/.exec(word)?.groups;

  return (event, searchText) => {
    if (searchText.includes(word)) return true;
    if (offset >= event[OFFSET] && offset <= event[LAST_OFFSET]) return true;
    if (looksLikeTime && formatTime(event[TIME]).toLowerCase().includes(word)) return true;
    return partition !== undefined && concernsPartition(event, partition.topic, Number(partition.id));
  };
}

const kindCheckboxes = () => document.querySelectorAll("#kinds input");

// filter shows the events and outages in the view that pass the filters and match every search term.
function filter() {
  const words = $("search").value.toLowerCase().split(/\s+/).filter(Boolean);
  const searchTerms = words.map(parseSearchTerm);
  const minSeverity = Number($("level").value);
  const node = $("node").value; // empty for all nodes
  const isZoomed = view.from > fullView.from || view.to < fullView.to;
  const hiddenKinds = new Set();
  for (const checkbox of kindCheckboxes()) {
    if (!checkbox.checked) hiddenKinds.add(Number(checkbox.value));
  }

  const passes = (event, searchText) => {
    if (hiddenKinds.has(event[KIND])) return false;
    if (severityOf(event) < minSeverity) return false;
    if (node !== "" && !concernsNode(event, Number(node))) return false;
    return searchTerms.every((matches) => matches(event, searchText));
  };

  shown = [];
  for (const [index, event] of events.entries()) {
    if (isZoomed && !isInView(event[TIME])) continue;
    if (passes(event, searchTexts[index])) shown.push(index);
  }
  const overlapsView = (event) => positionOf(event[TIME]) <= view.to && positionOf(event[LAST_TIME]) >= view.from;
  renderOutages(DATA.outages.filter(({ event }) => {
    return (!isZoomed || overlapsView(event)) && passes(event, searchTextOf(event));
  }));

  $("count").textContent = `${shown.length} of ${events.length} events`;
  renderRows(shown.indexOf(picked)); // the top of the list if the selected event is hidden
  draw();
}

function resetFilters() {
  view = { ...fullView };
  $("search").value = "";
  $("node").value = "";
  $("level").value = "0";
  for (const checkbox of kindCheckboxes()) {
    checkbox.checked = true;
  }
  filter();
}

// createKindCheckboxes adds a checkbox for each kind of event that occurs.
function createKindCheckboxes() {
  const counts = kinds.map(() => 0);
  for (const event of events.concat(clientOutages.filter((outage) => kinds[outage[KIND]] in END_KINDS))) {
    counts[event[KIND]]++;
  }

  for (const [kind, name] of kinds.entries()) {
    if (counts[kind] === 0) continue;
    const checkbox = document.createElement("input");
    checkbox.type = "checkbox";
    checkbox.checked = true;
    checkbox.value = kind;
    checkbox.onchange = filter;

    const label = document.createElement("label");
    label.append(checkbox, ` ${name} (${counts[kind]})`);
    $("kinds").append(label);
  }
}

function createNodeOptions() {
  for (const lane of lanes) {
    if (!isHistoryLane(lane)) $("node").append(new Option(lane.label, lane.id));
  }
}

// The mouse on the chart

let drag = null; // set while a mouse button is down
let filterTimer = 0;

function startDrag(mouse) {
  drag = { startX: mouse.offsetX, startView: { ...view }, hasMoved: false };
}

// continueDrag pans the chart.
function continueDrag(mouse) {
  const MIN_DRAG_DISTANCE = 3; // in pixels; a shorter movement is part of a click

  if (!drag) return;
  const distance = drag.startX - mouse.offsetX;
  if (Math.abs(distance) >= MIN_DRAG_DISTANCE) drag.hasMoved = true;
  if (!drag.hasMoved) return;

  const { from, to } = drag.startView;
  const shift = distance / chartWidth() * (to - from);
  view = { from: from + shift, to: to + shift };
  draw();
}

// endDrag updates the table after panning, or selects an event after a click.
function endDrag(mouse) {
  if (!drag) return;
  if (drag.hasMoved) {
    filter();
  } else if (mouse.target === canvas) {
    pickNearest(mouse.offsetX, mouse.offsetY);
  }
  drag = null;
}

// zoom scales the view around the mouse pointer. The table follows when the wheel has stopped.
function zoom(wheel) {
  const MIN_VIEW_LENGTH = 10; // in milliseconds
  const FILTER_DELAY = 150; // in milliseconds

  if (wheel.offsetX < CHART_LEFT) return; // over the lane labels, the wheel scrolls the page
  wheel.preventDefault();

  const anchor = view.from + (wheel.offsetX - CHART_LEFT) / chartWidth() * (view.to - view.from);
  const factor = wheel.deltaY > 0 ? 1.25 : 0.8;
  const from = Math.max(fullView.from, anchor - (anchor - view.from) * factor);
  const to = Math.min(fullView.to, anchor + (view.to - anchor) * factor);
  view = { from, to: Math.max(to, from + MIN_VIEW_LENGTH) };
  draw();

  clearTimeout(filterTimer);
  filterTimer = setTimeout(filter, FILTER_DELAY);
}

function belongsToLane(event, lane) {
  return isHistoryLane(lane) ? event[HISTORY] === lane.history : concernsNode(event, lane.id);
}

// pickNearest selects the event closest to a point on the chart. If the point is in a lane, only
// the events of that lane count.
function pickNearest(pointX, pointY) {
  const lane = lanes[Math.floor(pointY / LANE_HEIGHT)];
  let best = -1;
  let bestDistance = Infinity;
  for (const index of shown) {
    const event = events[index];
    if (lane && !belongsToLane(event, lane)) continue;

    const distance = Math.abs(x(event[TIME]) - pointX);
    if (distance < bestDistance) {
      best = index;
      bestDistance = distance;
    }
  }
  if (best >= 0) pick(best, { scroll: true });
}

// The start

createKindCheckboxes();
createNodeOptions();

$("search").oninput = filter;
$("level").onchange = filter;
$("node").onchange = filter;
$("reset").onclick = resetFilters;
$("list").onscroll = () => {
  if ($("list").scrollTop !== renderedScrollTop) renderRows();
};
canvas.onmousedown = startDrag;
canvas.onmousemove = continueDrag;
canvas.onwheel = zoom;
window.onmouseup = endDrag; // a drag can end outside the chart
window.onhashchange = followLink;

// The sizes also change when the outages are folded away, or when the details need more room.
new ResizeObserver(() => renderRows()).observe($("list"));
new ResizeObserver(draw).observe(canvas);

filter();
if (DATA.start >= 0) select(DATA.start, { scroll: true });
followLink();
