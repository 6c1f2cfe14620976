package io.escrowmq.server.rest.messages;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.messages.MessageStateMachine.Handling;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.server.overview.GroupLags;
import io.escrowmq.server.overview.VisibleGroups;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Resend;
import io.escrowmq.spi.protocol.letters.DeathReason;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Shows the dead letters of consumer groups: their counts, their contents and the reasons for their
 * failure.
 */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/dead-letters")
record DeadLetterController(BrokerResolver brokers, TimeSource time) {

  /**
   * Begins the cursors of a list whose first page had the key matches. Later pages skip them,
   * whatever their limit.
   */
  private static final String AFTER_KEY_MATCHES = "k";

  /**
   * The filter for groups.
   *
   * @param search a substring of the group's name
   */
  record DeadLetterGroupQuery(
      @Nullable String search, @Nullable Integer limit, @Nullable String cursor) {}

  /**
   * A group that has dead letters.
   *
   * @param messages the stored dead letters, including resent ones
   * @param open the dead letters that have not been resent
   * @param newestAt an estimate if the newest dead letter is archived and the archive is
   *     unavailable
   */
  record GroupLetters(String group, long messages, long open, Instant newestAt) {
    GroupLetters plus(GroupLetters other) {
      return new GroupLetters(
          group,
          messages + other.messages,
          open + other.open,
          newestAt.isAfter(other.newestAt) ? newestAt : other.newestAt);
    }
  }

  /** A page of groups, sorted by name. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record GroupList(List<GroupLetters> groups, @Nullable String nextCursor) {}

  /**
   * The filter for dead letters.
   *
   * @param topic the original topic
   * @param search a substring of the unique id, keys, tag or uncompressed body
   * @param error a substring of the class or message of the consumer's exception
   * @param from the earliest time of dead-lettering, in ISO-8601 or milliseconds since the epoch
   * @param to the latest time of dead-lettering
   */
  record DeadLetterQuery(
      @Nullable String topic,
      @Nullable String search,
      @Nullable String error,
      @Nullable String from,
      @Nullable String to,
      @Nullable Integer limit,
      @Nullable String cursor) {

    DeadLetterFilter filter() {
      return new DeadLetterFilter(topic, search, error);
    }

    TimeRange timeRange(TimeSource time) {
      return TimeRange.of(time, from, to);
    }
  }

  /**
   * A page of dead letters, newest first.
   *
   * @param total the number of the group's dead letters, regardless of the filter
   * @param scanned the number of dead letters that were scanned for this response
   * @param complete false if there may be more; continue with {@code nextCursor}
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Letters(
      List<DeadLetterView> deadLetters,
      long total,
      long scanned,
      boolean complete,
      @Nullable String nextCursor) {}

  /**
   * Dead letters with the same original topic and reason.
   *
   * @param reason absent if the server does not know the reason
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Cause(
      String topic,
      @Nullable DeathReason reason,
      long messages,
      Instant oldestAt,
      Instant newestAt) {}

  /**
   * The causes of dead letters, most frequent first. An incomplete result covers only the newest
   * dead letters; add the counts of the pages from {@code nextCursor} on.
   *
   * @param exceptions the same dead letters by exception
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Causes(
      List<Cause> reasons,
      List<DeadLetterExceptionCount> exceptions,
      long scanned,
      boolean complete,
      @Nullable String nextCursor) {}

  /** Lists the groups that have dead letters, sorted by name. */
  @GetMapping
  @MergedBy(DeadLetterListMerges.Groups.class)
  GroupList groups(DeadLetterGroupQuery query) {
    BrokerServices broker = brokers.current();
    int limit =
        query.limit() == null
            ? MessageRequestValidator.MAX_LIMIT
            : MessageRequestValidator.limit(query.limit());
    String search = query.search() == null ? "" : query.search().strip().toLowerCase(Locale.ROOT);
    String after = query.cursor() == null ? "" : query.cursor();
    List<GroupLetters> found = new ArrayList<>();
    for (TopicConfig topic : broker.topics().list()) {
      if (!TopicNames.isDeadLetter(topic.name())) {
        continue;
      }
      String group = TopicNames.groupOf(topic.name());
      if (group.compareTo(after) <= 0 || !group.toLowerCase(Locale.ROOT).contains(search)) {
        continue;
      }
      if (found.size() == limit) {
        return new GroupList(found, found.getLast().group());
      }
      VisibleGroups.ifPermitted(() -> count(broker, group, topic))
          .filter(it -> it.messages() > 0)
          .ifPresent(found::add);
    }
    return new GroupList(found, null);
  }

  private static GroupLetters count(BrokerServices broker, String group, TopicConfig topic) {
    List<QueueId> queues = DeadLetterQueues.of(topic);
    RemainingDeadLetters remaining = new RemainingDeadLetters(broker, queues);
    long newestMs =
        queues.stream()
            .flatMapToLong(queue ->
                remaining.newest(queue).stream()
                    .flatMap(offset -> GroupLags.storedAtMs(broker, queue, offset).stream()))
            .max()
            .orElse(0);
    return new GroupLetters(
        group, remaining.count(), remaining.countOpen(), Instant.ofEpochMilli(newestMs));
  }

  /**
   * Lists the dead letters of a group, newest first. A long search takes several requests, so a
   * page may be empty without being the last.
   *
   * @param group the consumer group
   */
  @GetMapping("/{group}")
  @MergedBy(DeadLetterListMerges.Pages.class)
  Letters list(@PathVariable String group, DeadLetterQuery query) {
    BrokerServices broker = brokers.current();
    List<QueueId> queues = DeadLetterQueues.of(brokers, group);
    RemainingDeadLetters remaining = new RemainingDeadLetters(broker, queues);
    DeadLetterKeyMatches keyMatches = keyMatches(broker.offsets(), queues, query);
    String prefix = keyMatches.messages().isEmpty() ? "" : AFTER_KEY_MATCHES;
    NewestFirstReader.Page<DeadLetterView> page =
        queues.isEmpty()
            ? new NewestFirstReader.Page<>(List.of(), 0, Optional.empty())
            : page(
                broker.offsets(),
                queues,
                query,
                keyMatches,
                remaining.and(query.filter().reportingTo(brokers.caller())));
    return new Letters(
        withOutcomes(broker, group, page.found()),
        remaining.count(),
        page.scanned(),
        page.next().isEmpty(),
        page.next().map(it -> prefix + it.text()).orElse(null));
  }

  private DeadLetterKeyMatches keyMatches(
      OffsetServices offsets, List<QueueId> queues, DeadLetterQuery query) {
    String cursor = Objects.requireNonNullElse(query.cursor(), "");
    return queues.isEmpty() || !(cursor.isEmpty() || cursor.startsWith(AFTER_KEY_MATCHES))
        ? new DeadLetterKeyMatches(List.of())
        : DeadLetterKeyMatches.find(
            offsets,
            queues.getFirst().topic(),
            query.search(),
            query.timeRange(time),
            cursor.isEmpty()
                ? MessageRequestValidator.limit(query.limit())
                : MessageRequestValidator.MAX_LIMIT);
  }

  /**
   * Reads one page. The first page begins with the dead letters whose key equals the search text.
   */
  private NewestFirstReader.Page<DeadLetterView> page(
      OffsetServices offsets,
      List<QueueId> queues,
      DeadLetterQuery query,
      DeadLetterKeyMatches keyMatches,
      Predicate<Message> filter) {
    int limit = MessageRequestValidator.limit(query.limit());
    Optional<BrowseCursor> after =
        Optional.ofNullable(query.cursor())
            .flatMap(it -> BrowseCursor.parse(it.replaceFirst("^" + AFTER_KEY_MATCHES, "")));
    List<DeadLetterView> found = new ArrayList<>();
    if (after.isEmpty()) {
      keyMatches.messages().stream().filter(filter).map(DeadLetterView::of).forEach(found::add);
      if (found.size() == limit) {
        return new NewestFirstReader.Page<>(found, limit, Optional.of(BrowseCursor.BEFORE_ALL));
      }
    }
    NewestFirstReader.Page<DeadLetterView> page =
        new NewestFirstReader<>(
                offsets,
                time,
                deadLetter -> filter.test(deadLetter) && !keyMatches.test(deadLetter),
                DeadLetterView::of)
            .read(queues, query.timeRange(time), after, limit - found.size());
    found.addAll(page.found());
    return new NewestFirstReader.Page<>(found, page.scanned(), page.next());
  }

  private static List<DeadLetterView> withOutcomes(
      BrokerServices broker, String group, List<DeadLetterView> deadLetters) {
    Map<Integer, List<Long>> offsets =
        deadLetters.stream()
            .collect(
                Collectors.groupingBy(
                    DeadLetterView::queue,
                    Collectors.mapping(DeadLetterView::offset, Collectors.toList())));
    Map<Integer, Map<Long, Resend>> resends = new HashMap<>();
    Map<Integer, Map<Long, Handling>> handlings = new HashMap<>();
    offsets.forEach((number, queueOffsets) -> {
      QueueId queue = new QueueId(TopicNames.deadLetterOf(group), number);
      resends.put(
          number, broker.operations().messageAdmin().deadLetters().resends(queue, queueOffsets));
      handlings.put(number, BrokerAdmin.of(broker).deadLetters().handlings(queue, queueOffsets));
    });
    return deadLetters.stream()
        .map(it ->
            it.with(
                resends.getOrDefault(it.queue(), Map.of()).get(it.offset()),
                handlings.getOrDefault(it.queue(), Map.of()).get(it.offset())))
        .toList();
  }

  /** The original topic and the reason, by which dead letters are grouped. */
  private record CauseKey(String topic, @Nullable DeathReason reason) {}

  /** The cause and the time of one dead letter. */
  private record DeadLetterSample(CauseKey cause, DeadLetterExceptionCount exception, long atMs) {

    static DeadLetterSample of(Message deadLetter) {
      return new DeadLetterSample(
          new CauseKey(
              DeadLetterFilter.origin(deadLetter),
              DeathReason.of(deadLetter.propertiesText()).orElse(null)),
          DeadLetterExceptionCount.of(
              DeadLetterFilter.failure(deadLetter), deadLetter.storeTimeMs()),
          deadLetter.storeTimeMs());
    }
  }

  /**
   * Counts a group's dead letters by original topic and reason, and by exception.
   *
   * @param group the consumer group
   */
  @GetMapping("/{group}/reasons")
  @MergedBy(DeadLetterListMerges.Reasons.class)
  Causes reasons(@PathVariable String group, DeadLetterQuery query) {
    BrokerServices broker = brokers.current();
    List<QueueId> queues = DeadLetterQueues.of(brokers, group);
    NewestFirstReader.Page<DeadLetterSample> page =
        new NewestFirstReader<>(
                broker.offsets(),
                time,
                new RemainingDeadLetters(broker, queues)
                    .and(query.filter().reportingTo(brokers.caller())),
                DeadLetterSample::of)
            .read(
                queues,
                query.timeRange(time),
                BrowseCursor.parse(query.cursor()),
                Integer.MAX_VALUE);
    List<Cause> causes =
        page.found().stream()
            .collect(Collectors.groupingBy(DeadLetterSample::cause))
            .entrySet()
            .stream()
            .map(it -> cause(it.getKey(), it.getValue()))
            .sorted(Comparator.comparingLong(Cause::messages).reversed())
            .toList();
    return new Causes(
        causes,
        DeadLetterExceptionCount.sum(page.found().stream().map(DeadLetterSample::exception)),
        page.scanned(),
        page.next().isEmpty(),
        page.next().map(BrowseCursor::text).orElse(null));
  }

  /** Summarizes dead letters, which must be ordered newest first. */
  private static Cause cause(CauseKey key, List<DeadLetterSample> deadLetterSamples) {
    return new Cause(
        key.topic(),
        key.reason(),
        deadLetterSamples.size(),
        Instant.ofEpochMilli(deadLetterSamples.getLast().atMs()),
        Instant.ofEpochMilli(deadLetterSamples.getFirst().atMs()));
  }
}
