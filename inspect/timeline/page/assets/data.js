// This script gives names to the constants EVENTS, OUTAGES and DATA, which data.go writes. Times are in
// milliseconds since the Unix epoch, or 0 if unknown.

// An event is an array, and so is an outage. These are the indexes into the result of tableRow.appendJSON.
const OFFSET = 0;
const LAST_OFFSET = 1;
const TIME = 2;
const LAST_TIME = 3;
const EPOCH = 4; // negative if unknown
const CONTROLLER = 5; // negative if unknown
const KIND = 6; // an index into DATA.kinds
const TEXT = 7;
const NODES = 8;
const TOPIC_SET = 9; // an index into DATA.topicSets
const COPIES = 10; // indexes into DATA.copies; empty unless some copies lack the event
const HISTORY = 11; // an index into DATA.owners; 0 is the main history
const LEVEL = 12; // an element of LEVELS

const LEVELS = ["info", "good", "warn", "bad"]; // by increasing severity

const SECOND = 1000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

const $ = (id) => document.getElementById(id);

const formatTime = (time) => time > 0 ? new Date(time).toISOString() : "";
const formatNumber = (number) => number.toLocaleString("en-US");
const formatCount = (count, noun) => `${formatNumber(count)} ${noun}${count === 1 ? "" : "s"}`;

const kindOf = (event) => DATA.kinds[event[KIND]];
const severityOf = (event) => LEVELS.indexOf(event[LEVEL]);
const concernsControllers = (event) => DATA.controllerKinds.includes(kindOf(event));
const spanOf = (event) => ({ from: event[TIME], to: event[LAST_TIME] });
const overlaps = (a, b) => a.from <= b.to && b.from <= a.to;

// create returns an HTML element. Strings among the children become text, never markup.
function create(tag, properties, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children);
  return element;
}

// describe returns the text of an event. If some log copies lack the event, it also names
// either those copies or the others, whichever are fewer.
function describe(event) {
  if (event[COPIES].length === 0) return event[TEXT];

  const present = event[COPIES].map((copy) => DATA.copies[copy]);
  const missing = DATA.copies.filter((_, copy) => !event[COPIES].includes(copy));
  if (missing.length < present.length) return `${event[TEXT]} [not in ${missing.join(", ")}]`;
  return `${event[TEXT]} [only in ${present.join(", ")}]`;
}

// Sets of topics. topics.go describes their form. A large cluster has millions of entries, so a set
// is decoded only when the reader asks for it.

const ANY_PARTITION = "*";

const hasTopic = (set, topic) => DATA.topicSets[set].includes(` ${topic}:`);

// entriesOf yields each topic of a set as an index into DATA.topics, with IDs such as "0-11,14".
function* entriesOf(set) {
  for (const [, topic, ranges] of DATA.topicSets[set].matchAll(/ (\d+):(\S*)/g)) {
    yield { topic: Number(topic), ranges };
  }
}

// cached returns a function that tests each set only once, because many events share a set.
function cached(test) {
  const results = [];
  return (set) => results[set] ??= test(set);
}

// The IDs of events. One record often causes several events, so an offset alone is ambiguous.

let eventsByOffset; // built on first use

function eventsAt(offset) {
  eventsByOffset ??= Map.groupBy(EVENTS, (event) => event[OFFSET]);
  return eventsByOffset.get(offset) ?? [];
}

// idOf returns an ID such as "3498-leader-unclean". It must agree with tableRow.id.
function idOf(event) {
  const twins = eventsAt(event[OFFSET]).filter((other) => {
    return other[KIND] === event[KIND] && other[HISTORY] === event[HISTORY];
  });
  const parts = [event[OFFSET], kindOf(event)];
  if (event[HISTORY] > 0) parts.push("h" + event[HISTORY]);
  if (event !== twins[0]) parts.push(twins.indexOf(event) + 1);
  return parts.join("-");
}

// findEvent returns the event with an ID, or undefined.
function findEvent(id) {
  return id ? eventsAt(parseInt(id)).find((event) => idOf(event) === id) : undefined;
}
