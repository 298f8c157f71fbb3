// This script maps times to places on the chart. Long idle periods are compressed, because a log
// can span weeks and have all its events in a few minutes.

const TERMS = DATA.terms.filter((term) => term.from > 0);
const TIMED_EVENTS = EVENTS.filter((event) => event[TIME] > 0);

// These outages are never idle periods, although the log may have no events during them.
const CLIENT_OUTAGES = OUTAGES.map(({ event }) => event).filter((event) => {
  const hasTopics = DATA.topicSets[event[TOPIC_SET]] !== "";
  return event[TIME] > 0 && (hasTopics || kindOf(event) === "quorum-leaderless");
});

// findLogPeriod returns the first and last time of the log, which are at least a second apart.
function findLogPeriod() {
  let from = Infinity;
  let to = -Infinity;
  for (const span of TIMED_EVENTS.concat(CLIENT_OUTAGES).map(spanOf).concat(TERMS)) {
    from = Math.min(from, span.from);
    to = Math.max(to, span.to);
  }

  if (from > to) return { from: 0, to: SECOND }; // no time is known
  return { from, to: Math.max(to, from + SECOND) };
}

const LOG_PERIOD = findLogPeriod();

// The states of brokers and partitions belong to the main history, which a diverged one can outlast.
const HAS_DIVERGED = DATA.owners.length > 1;
const STATE_END = (HAS_DIVERGED && TERMS.findLast((term) => term.history === 0)?.to) || LOG_PERIOD.to;

// findIdlePeriods returns the long periods without events and outages, in order. Multiplying the
// duration of a period by its scale gives its length on the axis.
function findIdlePeriods() {
  const MIN_COMPRESSION = 8; // a gap that would shrink by a smaller factor keeps its length

  const eventTimes = TIMED_EVENTS.map((event) => event[TIME]);
  const termTimes = TERMS.flatMap((term) => [term.from, term.to]);
  // A longer outage would leave no room for the events. It is shortened too, but labeled as an outage.
  const activities = eventTimes.concat(termTimes, LOG_PERIOD.from, LOG_PERIOD.to).map((time) => [time, time])
    .concat(CLIENT_OUTAGES.map((event) => [event[TIME], event[LAST_TIME]]).filter(([from, to]) => to - from <= HOUR));
  activities.sort((a, b) => a[0] - b[0]);

  const gaps = [];
  let busyTime = LOG_PERIOD.to - LOG_PERIOD.from;
  let busyUntil = LOG_PERIOD.from;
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

  let length = (LOG_PERIOD.to - LOG_PERIOD.from) / AXIS_PARTS;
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

const IDLE_PERIODS = findIdlePeriods();

// positionOf converts a time to its position on the compressed axis, in milliseconds.
function positionOf(time) {
  let removed = 0;
  for (const idle of IDLE_PERIODS) {
    if (time <= idle.from) break;
    removed += (Math.min(time, idle.to) - idle.from) * (1 - idle.scale);
  }
  return time - removed;
}

// timeAt is the inverse of positionOf.
function timeAt(position) {
  let removed = 0;
  for (const idle of IDLE_PERIODS) {
    const start = idle.from - removed;
    const end = start + idle.duration * idle.scale;
    if (position <= start) break;
    if (position < end) return idle.from + (position - start) / idle.scale;
    removed += idle.duration * (1 - idle.scale);
  }
  return position + removed;
}

// scaleOf converts between the times of a period and fractions of the chart's width. A time outside
// the period is at the nearest edge.
function scaleOf(period) {
  const start = positionOf(period.from);
  const length = positionOf(period.to) - start;
  const clamp = (fraction) => Math.min(Math.max(fraction, 0), 1);
  return {
    fractionOf: (time) => clamp((positionOf(time) - start) / length),
    timeAt: (fraction) => timeAt(start + clamp(fraction) * length),
  };
}

// movePeriod returns a period that is factor times as wide on the axis, and has its middle at a fraction
// of the old one. At an end of the log, the period stops and keeps its width.
function movePeriod(period, { middle = 0.5, factor = 1 }) {
  const first = positionOf(LOG_PERIOD.from);
  const last = positionOf(LOG_PERIOD.to);
  const oldStart = positionOf(period.from);
  const oldLength = positionOf(period.to) - oldStart;

  const length = Math.max(oldLength * factor, MIN_PERIOD);
  if (length >= last - first - 1) return LOG_PERIOD; // allows for rounding
  const start = Math.min(Math.max(oldStart + middle * oldLength - length / 2, first), last - length);
  return { from: Math.round(timeAt(start)), to: Math.round(timeAt(start + length)) };
}
