// This script connects the controls, the links and the printer to the view, and shows the view.

const PRINTED_CHART_WIDTH = 560; // in pixels, on A4 or Letter

let view = parseAddress(location.hash);
let shownEvents = []; // those that the view selects

const INCIDENTS = readIncidents();
const incidentList = new List({
  name: "incident", noun: "incident", portion: 20, createRow: (incident) => createIncidentRow(view, incident),
});
const outageList = new List({
  name: "outage", noun: "outage", portion: 100, createRow: (outage) => createOutageRow(view, outage),
});
const eventList = new List({
  name: "event", noun: "event", portion: 250, createRow: (event) => createEventRow(event, selectEvent),
});

const kindCheckboxes = () => [...$("kinds").querySelectorAll("input")];
const formatShare = (shown, all) => `${formatNumber(shown.length)} of ${formatNumber(all.length)}`;
const redrawChart = () => drawChart(view, shownEvents, $("axis").getBoundingClientRect().width);

// Showing the view

function render() {
  const matches = matchEvents(view);
  shownEvents = EVENTS.filter(matches);
  renderControls();
  redrawChart();

  if (INCIDENTS.length > 0) {
    const isInScope = matchScope(view);
    const incidents = INCIDENTS.filter((incident) => isInScope(incident, incident.topicSet, incident.nodes));
    incidentList.show(incidents);
    $("incident-count").textContent = formatShare(incidents, INCIDENTS);
  }
  if (OUTAGES.length > 0) {
    const outages = OUTAGES.filter(({ event }) => matches(event));
    outageList.show(outages);
    $("outage-count").textContent = outages.length < OUTAGES.length ? `(${outages.length} selected)` : "";
  }

  const selected = findEvent(view.event);
  eventList.show(shownEvents, selected);
  $("event-count").textContent = formatShare(shownEvents, EVENTS);
  if (selected) {
    addDetails(eventList.rowOf(selected), selected);
    eventList.rowOf(selected).open = true;
  }
}

// renderControls makes the controls and the notes agree with the view.
function renderControls() {
  for (const key of ["search", "topic", "node", "severity"]) {
    if ($(key).value !== view[key]) $(key).value = view[key]; // assigning would move the cursor
  }
  for (const checkbox of kindCheckboxes()) {
    checkbox.checked = view.kind.split(",").includes(checkbox.value);
  }

  const period = periodOf(view);
  const times = period.from > 0 ? `${formatTime(period.from)} to ${formatTime(period.to)}` : "";
  $("scope").textContent = [times, describeFilters(view)].filter(Boolean).join("; ");
  $("count").textContent = formatShare(shownEvents, EVENTS) + " events";
  $("summary-note").hidden = !hasFilters(view) && isWholeLog(period);
  $("link-note").hidden = !view.event || findEvent(view.event) !== undefined;
  $("chart-note").hidden = !hasFilters(view);
  if (INCIDENTS.length > 0) $("incident-note").hidden = !view.search && !view.kind && !view.severity;
}

// Changing the view

// change shows another view. Unless it replaces the current one, the Back button returns to that.
function change(next, { replaces = false } = {}) {
  const selected = findEvent(next.event);
  view = { ...next, event: selected && matchEvents(next)(selected) ? next.event : "" };
  if (replaces || addressOf(view) === (location.hash || "#")) {
    history.replaceState(null, "", addressOf(view));
  } else {
    history.pushState(null, "", addressOf(view));
  }
  render();
}

// selectEvent leaves the lists alone, so that the row stays where the reader clicked.
function selectEvent(event, isOpen) {
  if (!isOpen && view.event !== idOf(event)) return;
  view = { ...view, event: isOpen ? idOf(event) : "" };
  history.replaceState(null, "", addressOf(view));
  redrawChart();
}

// followAddress shows the view in the address, and takes the reader to its event or else to the chart.
function followAddress() {
  view = parseAddress(location.hash);
  const selected = findEvent(view.event);
  if (selected && !matchEvents(view)(selected)) view = { ...parseAddress(""), event: view.event };
  render();

  if (addressOf(view) === "#") return; // the start of the page, or a section of a report
  history.replaceState(null, "", addressOf(view));

  const target = selected ? eventList.rowOf(selected).firstChild : $("chart");
  target.focus({ preventScroll: true });
  target.scrollIntoView({ block: selected ? "center" : "start" });
}

// followClick lets a whole row act as its link, and repeats a link that is already in the address.
function followClick({ target }) {
  const link = target.closest("a");
  if (link?.getAttribute("href") === location.hash) followAddress();

  const isSelectingText = !getSelection().isCollapsed;
  if (!link && !isSelectingText) target.closest(".linked tbody tr")?.querySelector("a")?.click();
}

function move(options) {
  change(withPeriod(view, movePeriod(periodOf(view), options)));
}

// zoomIn keeps the selected event in view.
function zoomIn() {
  const selected = findEvent(view.event);
  move({ factor: 0.5, middle: selected ? scaleOf(periodOf(view)).fractionOf(selected[TIME]) : 0.5 });
}

// startDrag lets the mouse select a period. The wheel and the fingers are left to scroll the page.
function startDrag(down) {
  const MIN_DRAG_DISTANCE = 5; // in pixels; a shorter movement is part of a click

  if (down.button !== 0 || !down.target.closest(".track")) return;
  down.preventDefault(); // the browser would select text, or drag a link

  const { left, width } = $("axis").getBoundingClientRect();
  const fractionAt = (mouse) => Math.min(Math.max((mouse.clientX - left) / width, 0), 1);
  const rangeTo = (mouse) => [fractionAt(down), fractionAt(mouse)].sort((a, b) => a - b);
  const brush = $("overlay").appendChild(createSVG("rect", { class: "brush", height: "100%" }));

  window.onmousemove = (mouse) => {
    const [from, to] = rangeTo(mouse);
    brush.setAttribute("x", percent(from));
    brush.setAttribute("width", percent(to - from));
  };
  window.onmouseup = (mouse) => {
    window.onmousemove = null;
    window.onmouseup = null;
    brush.remove();
    const [from, to] = rangeTo(mouse);
    if ((to - from) * width >= MIN_DRAG_DISTANCE) move({ middle: (from + to) / 2, factor: to - from });
  };
}

// The controls

function createKindCheckboxes() {
  const byKind = Map.groupBy(EVENTS, kindOf);
  const outageKinds = new Set(OUTAGES.map(({ event }) => kindOf(event)));
  for (const kind of DATA.kinds.filter((kind) => byKind.has(kind) || outageKinds.has(kind))) {
    const count = byKind.has(kind) ? formatNumber(byKind.get(kind).length) : "outages only";
    $("kinds").append(create("label", {}, create("input", { type: "checkbox", value: kind }), ` ${kind} (${count})`));
  }
}

function createNodeOptions() {
  for (const id of new Set([...DATA.controllers, ...DATA.brokers])) {
    let role = DATA.brokers.includes(id) ? "broker" : "controller";
    if (role === "broker" && DATA.controllers.includes(id)) role = "node";
    $("node").append(new Option(`${role} ${id}`, id));
  }
}

// createTopicOptions waits until the field has the focus, because there can be very many topics.
function createTopicOptions() {
  const MAX_OPTIONS = 10_000; // other topics can be typed in full

  $("topics").replaceChildren(...DATA.topics.slice(0, MAX_OPTIONS).map((name) => new Option(name)));
}

function connectControls() {
  const apply = (key, options) => change({ ...view, [key]: $(key).value }, options);

  $("search").oninput = () => apply("search", { replaces: view.search !== "" });
  $("node").onchange = () => apply("node");
  $("severity").onchange = () => apply("severity");
  $("topic").addEventListener("focus", createTopicOptions, { once: true });
  $("topic").onchange = () => $("topic").value !== view.topic && apply("topic");
  $("topic").oninput = () => {
    const isComplete = $("topic").value === "" || DATA.topics.includes($("topic").value);
    if (isComplete) apply("topic");
  };
  $("kinds").onchange = () => {
    const checked = kindCheckboxes().filter((checkbox) => checkbox.checked);
    change({ ...view, kind: checked.map((checkbox) => checkbox.value).join(",") });
  };
  $("reset").onclick = () => change(parseAddress(""));

  $("zoom-in").onclick = zoomIn;
  $("zoom-out").onclick = () => move({ factor: 2 });
  $("earlier").onclick = () => move({ middle: 0 });
  $("later").onclick = () => move({ middle: 1 });
  $("plots").onmousedown = startDrag;
  $("timeline").onclick = followClick;
}

// Printing

function listsToPrint() {
  const lists = [eventList];
  if (INCIDENTS.length > 0) lists.push(incidentList);
  if ($("outages")?.open) lists.push(outageList);
  return lists;
}

window.onbeforeprint = () => {
  drawChart(view, shownEvents, PRINTED_CHART_WIDTH);
  for (const list of listsToPrint()) list.renderForPrint();
};
window.onafterprint = () => {
  redrawChart();
  for (const list of listsToPrint()) list.render();
};

// The start

createKindCheckboxes();
createNodeOptions();
connectControls();
followAddress();
window.onhashchange = followAddress;

// A phone also reports a new size when it hides its address bar.
let drawnWidth = innerWidth;
window.onresize = () => {
  if (innerWidth !== drawnWidth) redrawChart();
  drawnWidth = innerWidth;
};
