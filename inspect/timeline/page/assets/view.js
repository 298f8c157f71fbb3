// This script converts between the address and the view, which is everything that the reader has
// chosen. The address is the only store, so reloading, the Back button and shared links all work.
//
// A view has a string for each key, which is empty by default:
//   from, to   the period, as RFC 3339 times
//   topic      a name
//   node       an ID
//   severity   the lowest of LEVELS to show
//   kind       the kinds to show, separated by commas
//   search     see search.js
//   lanes      "all" adds the lanes of less affected brokers and topics
//   event      the ID of the selected event

const FILTER_KEYS = ["topic", "node", "severity", "kind", "search"];
const VIEW_KEYS = ["from", "to", ...FILTER_KEYS, "lanes", "event"];

const MIN_PERIOD = 100; // in milliseconds

function parseAddress(fragment) {
  const values = new URLSearchParams(fragment.slice(1));
  return Object.fromEntries(VIEW_KEYS.map((key) => [key, values.get(key) ?? ""]));
}

function addressOf(view) {
  // Colons and commas are valid in a fragment, and keep times and lists readable.
  const encode = (value) => encodeURIComponent(value.toWellFormed()).replaceAll("%3A", ":").replaceAll("%2C", ",");
  return "#" + VIEW_KEYS.filter((key) => view[key]).map((key) => `${key}=${encode(view[key])}`).join("&");
}

const hasFilters = (view) => FILTER_KEYS.some((key) => view[key]);
const isWholeLog = (period) => period.from <= LOG_PERIOD.from && period.to >= LOG_PERIOD.to;

// periodOf returns the period of a view. It lies within the log, whatever the address says.
function periodOf(view) {
  const from = Math.max(Date.parse(view.from) || -Infinity, LOG_PERIOD.from);
  const to = Math.min(Date.parse(view.to) || Infinity, LOG_PERIOD.to);
  return from < to ? { from, to } : LOG_PERIOD;
}

// withPeriod returns view with another period.
function withPeriod(view, { from, to }) {
  if (isWholeLog({ from, to })) return { ...view, from: "", to: "" };
  return { ...view, from: formatTime(Math.floor(from)), to: formatTime(Math.ceil(to)) };
}

// linkToPeriod returns the address of a period with a margin, which shows what preceded and what ended it.
// It must agree with newPeriodLink.
function linkToPeriod(view, { from, to }) {
  const margin = Math.max((to - from) / 10, SECOND);
  return addressOf(withPeriod({ ...view, event: "" }, { from: from - margin, to: to + margin }));
}

// describeFilters returns a phrase such as "topic orders, node 5".
function describeFilters(view) {
  const names = { ...view, search: view.search && `"${view.search}"` };
  if (view.severity) names.severity += " or worse";
  return FILTER_KEYS.filter((key) => view[key]).map((key) => `${key} ${names[key]}`).join(", ");
}
