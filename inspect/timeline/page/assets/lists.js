// This script fills the lists of incidents, outages and events. They are part of the document and have no
// scrollbar, so a long list shows one portion, and has buttons for more.

// These rows already fill hundreds of pages, and the browser is unresponsive while it lays them out.
const MAX_PRINTED_ROWS = 10_000;

class List {
  #items = [];
  #rows = new Map(); // by item; a row is reused, so that its details stay open
  #start = 0; // the items from start to end are in the document
  #end = 0;

  // The page has the elements NAME-rows, NAME-before and NAME-after.
  constructor({ name, noun, portion, createRow }) {
    Object.assign(this, { name, noun, portion, createRow });
  }

  // show replaces the items. The portion includes the item wanted, unless that is undefined.
  show(items, wanted) {
    const index = items.indexOf(wanted);
    this.#items = items;
    this.#rows.clear();
    this.#start = index < this.portion ? 0 : index - this.portion / 2;
    this.#end = Math.min(this.#start + this.portion, items.length);
    this.render();
  }

  rowOf(item) {
    if (!this.#rows.has(item)) this.#rows.set(item, this.createRow(item));
    return this.#rows.get(item);
  }

  render(start = this.#start, end = this.#end) {
    $(this.name + "-rows").replaceChildren(...this.#items.slice(start, end).map((item) => this.rowOf(item)));
    this.#renderOmission("before", start, () => {
      this.#start = Math.max(start - this.portion, 0);
      return start - 1;
    });
    this.#renderOmission("after", this.#items.length - end, () => {
      this.#end = Math.min(end + this.portion, this.#items.length);
      return end;
    });
  }

  renderForPrint() {
    this.render(0, Math.min(this.#items.length, MAX_PRINTED_ROWS));
  }

  // extend adds a portion, and returns the index of the item at which the reader continues.
  #renderOmission(side, count, extend) {
    const onclick = () => {
      const next = this.#items[extend()];
      this.render();
      this.rowOf(next).querySelector("a, summary")?.focus();
    };
    const omission = $(`${this.name}-${side}`);
    omission.hidden = count === 0;
    omission.replaceChildren(
      `${formatCount(count, (side === "before" ? "earlier " : "more ") + this.noun)} not shown. `,
      create("button", { type: "button", onclick }, `Show ${Math.min(count, this.portion)} more`),
    );
  }
}

// readIncidents returns the incidents, whose rows are in the HTML so that they can be read without scripts.
function readIncidents() {
  return [...$("incident-rows")?.rows ?? []].map((row) => ({
    row,
    from: Number(row.dataset.from),
    to: Number(row.dataset.to),
    topicSet: Number(row.dataset.topicSet),
    nodes: row.dataset.nodes.split(" ").filter(Boolean).map(Number),
  }));
}

function createIncidentRow(view, incident) {
  incident.row.hidden = false;
  incident.row.querySelector("a").href = linkToPeriod(view, incident);
  return incident.row;
}

function createOutageRow(view, { event, cells: [start, ...rest] }) {
  const link = create("a", { href: linkToPeriod(view, spanOf(event)) }, start);
  return create("tr", {}, ...[link, ...rest, event[TEXT]].map((content) => create("td", {}, content)));
}

// createEventRow returns a row that opens in place. It calls onToggle when the reader opens or closes it.
function createEventRow(event, onToggle) {
  const offsets = event[LAST_OFFSET] > event[OFFSET] ? `${event[OFFSET]}-${event[LAST_OFFSET]}` : `${event[OFFSET]}`;
  const cell = (className, text) => create("span", { className }, text);
  const summary = create("summary", { className: "columns" },
    cell("time", formatTime(event[TIME])),
    cell(event[HISTORY] > 0 ? "offset diverged" : "offset", offsets),
    cell("kind", kindOf(event)),
    cell("text", describe(event)),
  );

  const row = create("details", { className: "event " + event[LEVEL] }, summary);
  summary.onclick = () => {
    addDetails(row, event);
    onToggle(event, !row.open); // the browser toggles the row after this handler
  };
  return row;
}

// addDetails completes a row when it is first opened, because an event can have thousands of topics.
function addDetails(row, event) {
  if (row.querySelector("dl")) return;

  const topics = [...entriesOf(event[TOPIC_SET])].map(({ topic, ranges }) => {
    const hasIDs = ranges !== "" && ranges !== ANY_PARTITION;
    return DATA.topics[topic] + (hasIDs ? ` (${ranges})` : "");
  });
  const link = addressOf({ event: idOf(event) });
  const facts = [
    ["Until", event[LAST_TIME] > event[TIME] ? formatTime(event[LAST_TIME]) : ""],
    ["Epoch", event[EPOCH] >= 0 ? String(event[EPOCH]) : ""],
    ["Active controller", event[CONTROLLER] >= 0 ? String(event[CONTROLLER]) : ""],
    ["Nodes", event[NODES].join(", ")],
    ["Topics", topics.sort().join(", ")],
    ["Link", create("a", { href: link }, link)],
  ];
  const known = facts.filter(([, value]) => value !== "");
  row.append(create("dl", {}, ...known.flatMap(([name, value]) => [create("dt", {}, name), create("dd", {}, value)])));
}
