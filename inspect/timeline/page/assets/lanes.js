// This script decides which lanes the chart has, and what is in them. chart.js draws them.
//
// A lane has a label, the filter that its label links to, layers of periods, and the events to mark.
// A layer has a class of page.css, a title, and spans. Later layers cover earlier ones.

// These limits keep the chart on one screen.
const LANE_LIMITS = { brokers: 12, topics: 10 };
const EXTENDED_LANE_LIMITS = { brokers: Infinity, topics: 100 };

const layer = (style, title, spans) => ({ style, title, spans });
const outageSpans = (outages, ...kinds) => {
  return outages.map(({ event }) => event).filter((event) => kinds.includes(kindOf(event))).map(spanOf);
};

// quorumLanes returns one lane, or one for each history if the logs have diverged.
function quorumLanes(outages, events) {
  const twoLeaders = TIMED_EVENTS.filter((event) => kindOf(event) === "two-leaders").map(spanOf);

  return (HAS_DIVERGED ? DATA.owners : [""]).map((owner, history) => {
    const terms = TERMS.filter((term) => term.history === history);
    const layers = [...Map.groupBy(terms, (term) => term.leader)].map(([leader, spans]) => {
      const name = leader >= 0 ? `controller ${leader}` : "an unknown controller";
      const captions = leader >= 0 ? [name, String(leader)] : [];
      return { ...layer(history === 0 ? "leader" : "branch", `${name} was active`, spans), captions };
    });
    // Only the main history has outages.
    if (history === 0) layers.push(layer("possible", "no leader, at most", outageSpans(outages, "quorum-leaderless")));
    layers.push(layer("split", "two leaders", twoLeaders));

    const isMarked = (event) => concernsControllers(event) || kindOf(event) === "history-diverged";
    const marks = events.filter((event) => event[HISTORY] === history && isMarked(event));
    return { label: HAS_DIVERGED ? `quorum in the log of ${owner}` : "quorum", layers, marks };
  });
}

// brokerLanes returns the lanes of the brokers that were down longest in the period, in order of ID.
function brokerLanes(view, period, outages, events, limit) {
  // A broker that is still fenced has no end time.
  const fences = DATA.fenced.map((fence) => ({ ...fence, to: fence.to || STATE_END }));
  const fencesByID = Map.groupBy(fences.filter((fence) => overlaps(fence, period)), (fence) => fence.id);
  const outagesByID = Map.groupBy(outages, ({ event }) => event[NODES][0]);
  const lengthOf = ({ from, to }) => Math.max(Math.min(to, period.to) - Math.max(from, period.from), 0);

  const lanes = DATA.brokers.filter((id) => !view.node || id === Number(view.node)).map((id) => {
    const own = outagesByID.get(id) ?? [];
    // A stall without a cause ends when the broker leaves an ISR, which can also be the leader's fault.
    const possible = outageSpans(own.filter((outage) => outage.cause), "partition-stalled");
    const layers = [
      layer("possibly-down", "possibly down", possible),
      layer("directory", "failed log directory", outageSpans(own, "directory-failed")),
      layer("fenced", "fenced", fencesByID.get(id) ?? []),
    ];
    const downtime = layers.flatMap(({ spans }) => spans).reduce((sum, span) => sum + lengthOf(span), 0);
    return { id, label: `broker ${id}`, filter: { node: String(id) }, layers, downtime };
  });

  const shown = lanes.toSorted((a, b) => b.downtime - a.downtime).slice(0, limit).sort((a, b) => a.id - b.id);
  for (const lane of shown) {
    lane.marks = events.filter((event) => event[NODES].includes(lane.id) && !concernsControllers(event));
  }
  return { shown, omitted: lanes.length - shown.length };
}

// affectedTopics returns the topics that deserve a lane, in the order of the summary.
function affectedTopics(view, period, outages, limit) {
  if (view.topic) return [DATA.topics.indexOf(view.topic)].filter((topic) => topic >= 0);

  // If all lanes fit, they stay in place while the reader zooms.
  if (DATA.affectedTopics <= limit || isWholeLog(period)) return [...Array(DATA.affectedTopics).keys()];

  const topics = new Set();
  for (const set of new Set(outages.map(({ event }) => event[TOPIC_SET]))) {
    for (const { topic } of entriesOf(set)) topics.add(topic);
  }
  return [...topics].sort((a, b) => a - b);
}

function topicLanes(view, period, outages, events, limit) {
  const topics = affectedTopics(view, period, outages, limit);
  const elections = events.filter((event) => kindOf(event) === "leader-unclean");

  const shown = topics.slice(0, limit).map((topic) => {
    const isInSet = cached((set) => hasTopic(set, topic));
    const own = outages.filter(({ event }) => isInSet(event[TOPIC_SET]));
    const layers = [
      layer("possible", "writes may have stalled", outageSpans(own, "partition-stalled")),
      layer("recorded", "offline or below min.insync.replicas", outageSpans(own, "partition-offline", "under-min-isr")),
    ];
    const label = DATA.topics[topic];
    const unclean = elections.filter((event) => isInSet(event[TOPIC_SET]));
    return { label, filter: { topic: label }, layers, marks: [], unclean };
  });
  return { shown, omitted: topics.length - shown.length };
}

// listLanes returns the three groups of lanes for a view, which selects the given events.
function listLanes(view, events) {
  const period = periodOf(view);
  const limits = view.lanes === "all" ? EXTENDED_LANE_LIMITS : LANE_LIMITS;
  const outages = OUTAGES.filter(({ event }) => event[TIME] > 0 && overlaps(spanOf(event), period));
  const timed = events.filter((event) => event[TIME] >= period.from);
  return {
    quorum: quorumLanes(outages, timed),
    brokers: brokerLanes(view, period, outages, timed, limits.brokers),
    topics: topicLanes(view, period, outages, timed, limits.topics),
  };
}
