// This script decides which events, outages and incidents a view selects.

// rangesInclude reports whether a list such as "0-11,14" includes a partition ID.
function rangesInclude(ranges, id) {
  if (ranges === ANY_PARTITION) return true;
  return ranges !== "" && ranges.split(",").some((range) => {
    const [from, to = from] = range.split("-").map(Number);
    return id >= from && id <= to;
  });
}

// matchTopics returns a test for sets. A set passes if it has a topic whose lowercase name passes
// matchesName, and whose partitions pass matchesRanges.
function matchTopics(matchesName, matchesRanges = () => true) {
  const FEW_TOPICS = 16; // looking for each of these is faster than decoding the set

  const topics = [...DATA.topics.keys()].filter((topic) => matchesName(DATA.topics[topic].toLowerCase()));
  const isWanted = new Set(topics);
  return cached((set) => {
    if (topics.length <= FEW_TOPICS && !topics.some((topic) => hasTopic(set, topic))) return false;
    for (const { topic, ranges } of entriesOf(set)) {
      if (isWanted.has(topic) && matchesRanges(ranges)) return true;
    }
    return false;
  });
}

const searchTextOf = (event) => `${describe(event)} ${kindOf(event)}`.toLowerCase();

// matchNode returns the test for a term such as "broker 4". The description of an event can omit a
// node, or list it as in "brokers 4 and 5".
function matchNode(role, id) {
  const phrase = new RegExp(`\\b${role} ${id}\\b`);
  const hasRole = (event) => role === "node" || (role === "controller") === concernsControllers(event);
  return (event) => (hasRole(event) && event[NODES].includes(id)) || phrase.test(searchTextOf(event));
}

// matchNumber returns the test for an offset, or for a whole number in the description.
function matchNumber(number) {
  const word = new RegExp(`\\b${number}\\b`);
  return (event) => (number >= event[OFFSET] && number <= event[LAST_OFFSET]) || word.test(event[TEXT]);
}

// matchWord returns the test for text, a part of a topic's name, a part of a time (06:21) or a
// partition (orders-17).
function matchWord(word) {
  const looksLikeTime = /^[\dt:.z-]*\d[:-]\d[\dt:.z-]*$/.test(word);
  const setTests = [matchTopics((name) => name.includes(word))];
  const [, topic, id] = /^(.+)-(\d+)$/.exec(word) ?? [];
  if (topic) setTests.push(matchTopics((name) => name.endsWith(topic), (ranges) => rangesInclude(ranges, Number(id))));

  return (event) => {
    if (searchTextOf(event).includes(word)) return true;
    if (looksLikeTime && formatTime(event[TIME]).toLowerCase().includes(word)) return true;
    return setTests.some((test) => test(event[TOPIC_SET]));
  };
}

// parseSearch returns one test for each term of a search. A role and its ID are one term.
function parseSearch(search) {
  const terms = search.toLowerCase().matchAll(/(broker|controller|node)\s+(\d+)(?!\S)|\S+/g);
  return [...terms].map(([word, role, id]) => {
    if (role) return matchNode(role, Number(id));
    return /^\d{1,15}$/.test(word) ? matchNumber(Number(word)) : matchWord(word);
  });
}

// matchScope returns a test of the period, the topic and the node of a view, which incidents also have.
function matchScope(view) {
  const period = periodOf(view);
  const isZoomed = !isWholeLog(period); // otherwise, events without a time pass too
  const topic = DATA.topics.indexOf(view.topic);
  const hasWantedTopic = cached((set) => hasTopic(set, topic));

  return (span, set, nodes) => {
    if (isZoomed && !overlaps(span, period)) return false;
    if (view.node && !nodes.includes(Number(view.node))) return false;
    return !view.topic || hasWantedTopic(set);
  };
}

// matchEvents returns a test that the events and outages of a view pass.
function matchEvents(view) {
  const isInScope = matchScope(view);
  const minSeverity = LEVELS.indexOf(view.severity);
  const kinds = view.kind.split(",");
  const terms = parseSearch(view.search);

  return (event) => {
    if (severityOf(event) < minSeverity) return false;
    if (view.kind && !kinds.includes(kindOf(event))) return false;
    return isInScope(spanOf(event), event[TOPIC_SET], event[NODES]) && terms.every((matches) => matches(event));
  };
}
