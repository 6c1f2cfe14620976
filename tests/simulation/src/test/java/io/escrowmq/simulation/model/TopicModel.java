package io.escrowmq.simulation.model;

import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The visible messages of one topic on one broker, and the rules by which they may disappear. */
public final class TopicModel {
  /** An upper bound of the bytes that a message counts for besides its body. */
  private static final int MAX_OVERHEAD_BYTES = 600;

  private final String name;
  private final String site;
  private final List<SentMessage> expected = new ArrayList<>();
  private final List<StoredMessage> stored = new ArrayList<>();
  private final Set<Integer> everStored = new HashSet<>();
  private final Set<Integer> replayed = new HashSet<>();
  private final Map<String, StoredMessage> newestByKey = new HashMap<>();
  private final Set<String> splitKeys = new HashSet<>();
  private final Set<StoredMessage> formerlyCompacted = new HashSet<>();
  private final Map<Integer, Integer> layoutAtArrival = new HashMap<>();
  private final Set<Integer> arrivedDuringResize = new HashSet<>();
  private boolean resizing;
  private List<StoredMessage> lastReading = List.of();
  private TopicSettings settings;
  private Duration defaultRetention;
  private int layout;
  private boolean compactedOverCopies;
  private boolean copiesAreMisplaced;
  private boolean hasGaps;
  private boolean hasDeletedMessages;

  /**
   * The difference between two readings of a topic.
   *
   * @param expiredOnArrival the messages that a size limit has deleted before any reading
   */
  public record Changes(
      List<StoredMessage> added,
      List<StoredMessage> superseded,
      List<StoredMessage> expired,
      List<SentMessage> expiredOnArrival) {}

  TopicModel(String name, String site, TopicSettings settings, Duration defaultRetention) {
    this.name = name;
    this.site = site;
    this.settings = settings;
    this.defaultRetention = defaultRetention;
  }

  TopicModel copy() {
    TopicModel copy = new TopicModel(name, site, settings, defaultRetention);
    copy.stored.addAll(stored);
    copy.everStored.addAll(everStored);
    copy.newestByKey.putAll(newestByKey);
    copy.splitKeys.addAll(splitKeys);
    copy.replayed.addAll(replayed);
    copy.compactedOverCopies = compactedOverCopies;
    copy.lastReading = lastReading;
    copy.formerlyCompacted.addAll(formerlyCompacted);
    copy.layout = layout;
    copy.resizing = resizing;
    copy.arrivedDuringResize.addAll(arrivedDuringResize);
    copy.layoutAtArrival.putAll(layoutAtArrival);
    copy.hasGaps = hasGaps;
    copy.hasDeletedMessages = hasDeletedMessages;
    return copy;
  }

  public String name() {
    return name;
  }

  public List<QueueId> queues() {
    return IntStream.range(0, settings.readQueues()).mapToObj(it -> new QueueId(name, it)).toList();
  }

  public TopicSettings settings() {
    return settings;
  }

  /** Returns a number that changes whenever keys may move to other queues. */
  public int layout() {
    return layout;
  }

  /** Returns the messages in the order in which they became visible. */
  public List<StoredMessage> stored() {
    return List.copyOf(stored);
  }

  /** Whether the message and all earlier ones of its queue have been deleted. */
  boolean startsAfter(StoredMessage message) {
    return stored.stream()
        .noneMatch(it -> it.queue() == message.queue() && it.offset() <= message.offset());
  }

  /** Whether the topic is compacted, and the message is not the current value of its key. */
  public boolean isOutdated(StoredMessage message) {
    return settings.cleanup().compacted()
        && (!stored.contains(message) || stored.stream().anyMatch(it -> it.supersedes(message)));
  }

  /** Whether the topic's compaction was turned off after the message was stored. */
  public boolean wasCompacted(StoredMessage message) {
    return formerlyCompacted.contains(message);
  }

  public boolean hasEverStored(int id) {
    return everStored.contains(id);
  }

  /** Whether compaction has left offsets without messages, which previews may count. */
  public boolean hasGaps() {
    return hasGaps;
  }

  public boolean hasDeletedMessages() {
    return hasDeletedMessages;
  }

  public Duration defaultRetention() {
    return defaultRetention;
  }

  public void setDefaultRetention(Duration retention) {
    defaultRetention = retention;
  }

  public void configure(TopicSettings changed) {
    if (changed.writeQueues() != settings.writeQueues()
        || changed.cleanup().compacted() != settings.cleanup().compacted()) {
      layout++;
    }
    if (settings.cleanup().compacted() && !changed.cleanup().compacted()) {
      formerlyCompacted.addAll(stored);
    }
    settings = changed;
  }

  /** Records that an operator has accepted the warning that the stored keys may keep old values. */
  public void acceptSplitKeys() {
    stored.forEach(message -> splitKeys.add(message.key()));
    compactedOverCopies |= !stored.stream().allMatch(this::isLocal);
  }

  /** Records whether the link reports that its copies are outside their keys' queues. */
  public void setCopiesMisplaced(boolean reported) {
    Invariant.LINK.require(
        !reported || compactedOverCopies, "the link has misplaced keys in %s", name);
    copiesAreMisplaced = reported;
  }

  /** Requires the message in the next reading. */
  void expect(SentMessage message) {
    expected.add(message);
  }

  void allowAgain(int id) {
    everStored.remove(id);
    replayed.add(id);
  }

  /** Whether the topic may have had several copies of the message, which share one history. */
  public boolean isReplayed(int id) {
    return replayed.contains(id);
  }

  void delete() {
    hasDeletedMessages |= !stored.isEmpty();
    stored.clear();
    lastReading = List.of();
    newestByKey.clear();
    splitKeys.clear();
    compactedOverCopies = false;
    layout++;
  }

  /**
   * Checks a complete reading of the topic, and adopts it.
   *
   * @param givenUp selects the messages that an operator has deleted ahead of their expiry
   * @param kept selects the messages that only the topic's own limits may delete
   */
  Changes reconcile(
      List<StoredMessage> reading,
      Predicate<StoredMessage> givenUp,
      Predicate<StoredMessage> kept,
      long nowMs) {
    // Most steps leave a topic unchanged, and hashing its messages would dominate the run.
    boolean unchanged = reading.equals(lastReading);
    lastReading = reading;
    List<SentMessage> expiredOnArrival =
        expected.stream()
            .filter(sent -> reading.stream().noneMatch(it -> it.id() == sent.id()))
            .toList();
    List<StoredMessage> added =
        inOrderOfVisibility(unchanged ? List.of() : without(reading, stored));
    added.forEach(this::add);
    List<StoredMessage> removed = unchanged ? List.of() : without(stored, reading);
    List<StoredMessage> superseded =
        removed.stream().filter(it -> isCompactable(it, reading, nowMs)).toList();
    List<StoredMessage> expired = without(removed, superseded);
    for (StoredMessage message : expired) {
      Invariant.NO_LOSS.require(
          givenUp.test(message) || hasExpired(message, kept.test(message), nowMs),
          "%s has disappeared",
          message);
      Invariant.NO_LOSS.require(
          reading.stream().noneMatch(it -> it.precedes(message)),
          "%s was deleted from the middle of its queue",
          message);
    }
    hasDeletedMessages |= stored.removeAll(removed);
    hasGaps |= !superseded.isEmpty();
    for (StoredMessage message : stored) {
      Invariant.NO_LOSS.require(
          message.queue() < settings.readQueues(), "%s is in a queue that nobody reads", message);
    }
    if (settings.cleanup().compacted()) {
      checkNewestValues();
    }
    return new Changes(added, superseded, expired, expiredOnArrival);
  }

  /** Puts the messages from other sites first, whose arrival {@link LinkModel} checks. */
  private List<StoredMessage> inOrderOfVisibility(List<StoredMessage> arrivals) {
    for (StoredMessage message : arrivals) {
      Invariant.VISIBILITY.require(everStored.add(message.id()), "%s is stored again", message);
      Invariant.VISIBILITY.require(
          !isLocal(message) || expected.contains(message.sent()),
          "%s must not be visible",
          message);
    }
    for (SentMessage message : expected) {
      if (everStored.add(message.id())) {
        // The arrivals of one step can push each other out before the first reading.
        Invariant.NO_LOSS.require(fillsSizeLimit(arrivals.stream()), "%s is not visible", message);
        hasDeletedMessages = true;
      }
    }
    List<StoredMessage> ordered =
        arrivals.stream()
            .sorted(Comparator.comparingInt(it -> expected.indexOf(it.sent())))
            .toList();
    expected.clear();
    return ordered;
  }

  private void add(StoredMessage message) {

    StoredMessage previous = newestByKey.put(message.key(), message);
    if (previous != null) {
      Invariant.KEY_ORDER.require(!message.precedes(previous), "%s overtook %s", message, previous);
      Invariant.KEY_ORDER.require(
          message.queue() == previous.queue()
              || !hasCurrentLayout(message)
              || !hasCurrentLayout(previous),
          "%s and %s are in different queues",
          previous,
          message);
    }
    if (copiesAreMisplaced && !isLocal(message)) {
      splitKeys.add(message.key());
    }
    stored.add(message);
    layoutAtArrival.put(message.id(), layout);
  }

  /** Until the transactions from before a resize end, their queues extend the former layout. */
  void trackResize(boolean awaitsTransactions, List<StoredMessage> arrivals) {
    if (resizing || awaitsTransactions) {
      arrivals.forEach(it -> arrivedDuringResize.add(it.id()));
    }
    resizing = awaitsTransactions;
  }

  /** Whether the layout has changed between the send of one message and the arrival of another. */
  public boolean isResizedBetween(SentMessage earlier, StoredMessage later) {
    int sentIn =
        earlier.site().equals(site)
            ? earlier.layout()
            : layoutAtArrival.getOrDefault(earlier.id(), layout);
    int countsAs = arrivedDuringResize.contains(earlier.id()) ? sentIn - 1 : sentIn;
    return earlier.id() != later.id() && countsAs < layoutAtArrival.getOrDefault(later.id(), 0);
  }

  private boolean isLocal(StoredMessage message) {
    return message.sent().site().equals(site);
  }

  private boolean hasCurrentLayout(StoredMessage message) {
    return isLocal(message) && message.sent().layout() == layout;
  }

  private boolean isCompactable(StoredMessage message, List<StoredMessage> remaining, long nowMs) {
    boolean obsoleteTombstone =
        message.sent().draft().body() == Draft.Body.TOMBSTONE
            && message.hasAge(CleanupRules.TOMBSTONE_RETENTION, nowMs)
            && remaining.stream().noneMatch(message::supersedes);
    return settings.cleanup().compacted()
        && message.hasAge(CleanupRules.COMPACTION_LAG, nowMs)
        && (obsoleteTombstone || stored.stream().anyMatch(it -> it.supersedes(message)));
  }

  private boolean hasExpired(StoredMessage message, boolean kept, long nowMs) {
    return settings
            .cleanup()
            .maxAge(defaultRetention)
            .filter(_ -> !kept || settings.cleanup().retentionHours() > 0)
            .filter(age -> message.hasAge(age, nowMs))
            .isPresent()
        || fillsSizeLimit(
            stored.stream().filter(it -> it.storeMs() >= message.storeMs() && !it.equals(message)));
  }

  private boolean fillsSizeLimit(Stream<StoredMessage> messages) {
    return settings.cleanup().sizeLimited()
        && messages.mapToLong(it -> it.sent().draft().body().sizeBytes() + MAX_OVERHEAD_BYTES).sum()
            >= CleanupRules.SIZE_LIMIT_BYTES;
  }

  /** A reader may read the queues in any order, so every older value must precede the newest. */
  private void checkNewestValues() {
    for (StoredMessage message : stored) {
      StoredMessage newest = newestByKey.get(message.key());
      Invariant.COMPACTION.require(
          splitKeys.contains(message.key())
              || newest.equals(message)
              || (newest.supersedes(message) && stored.contains(newest)),
          "%s is not replaced by %s",
          message,
          newest);
    }
  }

  private static List<StoredMessage> without(List<StoredMessage> all, List<StoredMessage> some) {
    Set<StoredMessage> excluded = new HashSet<>(some);
    return all.stream().filter(it -> !excluded.contains(it)).toList();
  }
}
