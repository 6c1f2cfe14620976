package io.escrowmq.server.rest.topics;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.server.overview.TopicUsage;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.ResultPage;
import io.escrowmq.server.rest.scope.ScopeResolver;
import io.escrowmq.server.rest.topics.TopicFigureReader.TopicFigures;
import io.escrowmq.server.retention.RetentionLoss;
import io.escrowmq.server.retention.RetentionView;
import io.escrowmq.server.retention.TopicRetentionAdmin;
import io.escrowmq.server.settings.EscrowSettings;
import io.escrowmq.spi.protocol.Flow;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.MultiMessageCoordinator;
import io.escrowmq.tx.audit.AuditTrail;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.util.UriUtils;

/** Topics and their queues. */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/topics")
final class TopicController {

  private final BrokerResolver brokers;
  private final ScopeResolver scopes;

  /** The system topics that are recognized by their full name. */
  private final Set<String> systemTopics;

  private final int defaultQueues;
  private final RetentionPolicy storeRetention;
  private final TimeSource time;
  private final TopicFigureReader figureReader;

  TopicController(
      BrokerResolver brokers,
      ScopeResolver scopes,
      EscrowSettings settings,
      TimeSource time,
      TopicFigureReader figureReader) {
    this.figureReader = figureReader;
    this.time = time;
    this.brokers = brokers;
    this.scopes = scopes;
    this.systemTopics =
        Set.of(
            AuditTrail.QUEUE.topic(),
            MultiMessageCoordinator.QUEUE.topic(),
            TopicNames.TRACE,
            TopicNames.replyOf(settings.cluster().name()));
    this.defaultQueues = settings.topics().defaultQueues();
    this.storeRetention =
        new RetentionPolicy(settings.storage().retention().maxAge(), Long.MAX_VALUE);
  }

  private TopicRetentionAdmin retention() {
    return new TopicRetentionAdmin(storeRetention, brokers.archiveTier());
  }

  /** The resulting topic, or the result of a preview. */
  sealed interface TopicAnswer permits TopicView, TopicLoss {}

  /**
   * A topic without its queues.
   *
   * @param note the effect of the change on existing messages; absent if there is none
   * @param messages the number of messages in all queues; only in lists with {@code limit}
   * @param system whether the topic is internal, or belongs to a group
   * @param usage the size and the rates; only in lists with {@code limit}
   * @param consumerGroups the groups that subscribe to the topic or have offsets in it; only in
   *     lists with {@code limit}
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record TopicView(
      String name,
      int readQueues,
      int writeQueues,
      boolean readable,
      boolean writable,
      boolean ordered,
      Map<String, String> attributes,
      RetentionView retention,
      @Nullable String note,
      @Nullable Long messages,
      boolean system,
      @Nullable TopicUsage usage,
      @Nullable List<String> consumerGroups)
      implements TopicAnswer {}

  private TopicView view(TopicConfig topic) {
    return view(topic, null, null, null);
  }

  private TopicView view(
      TopicConfig topic,
      @Nullable String note,
      @Nullable TopicUsage usage,
      @Nullable List<String> consumerGroups) {
    return new TopicView(
        topic.name(),
        topic.readQueues(),
        topic.writeQueues(),
        topic.readable(),
        topic.writable(),
        topic.ordered(),
        topic.attributes(),
        retention().view(topic),
        note,
        usage == null ? null : usage.messages(),
        isSystem(topic.name()),
        usage,
        consumerGroups);
  }

  /** A queue: offsets {@code minOffset} (inclusive) to {@code maxOffset} (exclusive). */
  record QueueView(int queue, long minOffset, long maxOffset, long messages) {}

  /**
   * A topic with its queues and its consumer groups.
   *
   * @param inPerSecond the rate of incoming messages over the last minute; absent if this broker
   *     does not measure it
   * @param readers up to 100 consumer groups, largest lag first
   * @param sizeBytes the size that counts towards the topic's size limit; absent without a limit
   */
  record TopicDetails(
      TopicView topic,
      long messages,
      List<QueueView> queues,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Double inPerSecond,
      List<TopicConsumerView> readers,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Long sizeBytes) {}

  /**
   * The filter for topics.
   *
   * @param limit the maximum number of topics in a response, 1 to 500; all if absent
   * @param cursor the cursor from the previous response
   * @param search a case-insensitive substring of the topic's name
   * @param system whether to include system topics and the topics of groups; if absent, they are
   *     included only without {@code limit}
   * @param sort {@code name} (default), {@code messages}, {@code size}, {@code in} or {@code out}
   * @param order {@code asc} or {@code desc}; by default, names ascend and figures descend
   */
  record TopicQuery(
      @Nullable Integer limit,
      @Nullable String cursor,
      @Nullable String search,
      @Nullable Boolean system,
      @Nullable String sort,
      @Nullable String order) {}

  /**
   * A list of topics.
   *
   * @param total the number of topics that match the search
   * @param nextCursor the cursor of the next page; absent on the last page
   * @param missingBrokers the brokers whose figures are not included, because they did not respond
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Topics(
      List<TopicView> topics,
      @Nullable Integer total,
      @Nullable String nextCursor,
      @Nullable List<String> missingBrokers) {}

  /** Lists all topics, or one page of them. */
  @GetMapping
  @AnsweredBy(AnsweredBy.RouteTarget.THIS_SERVER_FOR_ALL)
  Topics list(TopicQuery query) {
    boolean system = Objects.requireNonNullElse(query.system(), query.limit() == null);
    List<TopicConfig> all =
        brokers.current().topics().list().stream()
            .filter(topic -> system || !isSystem(topic.name()))
            .filter(topic -> ResultPage.matches(topic.name(), query.search()))
            .toList();
    TopicOrder order = TopicOrder.parse(query.sort(), query.order());
    TopicFigures sortedBy =
        order.needsUsage() ? figureReader.read(all, query, false) : TopicFigures.NONE;
    Function<TopicConfig, String> key =
        topic -> order.key(topic.name(), sortedBy.usage().get(topic.name()));
    if (query.limit() == null) {
      return new Topics(
          all.stream().sorted(Comparator.comparing(key)).map(this::view).toList(),
          null,
          null,
          sortedBy.missingBrokers());
    }
    ResultPage<TopicConfig> page =
        ResultPage.of(
            all,
            ResultPage.PageRequest.of(query.limit(), query.cursor(), query.search()),
            TopicConfig::name,
            key);
    TopicFigures figures =
        order.needsUsage() ? sortedBy : figureReader.read(page.entries(), query, true);
    return new Topics(
        page.entries().stream()
            .map(it ->
                view(
                    it,
                    null,
                    figures.usage().get(it.name()),
                    figures.groups().getOrDefault(it.name(), List.of())))
            .toList(),
        page.total(),
        page.nextCursor(),
        figures.missingBrokers());
  }

  /** Whether the topic is internal, and was not created for an application's messages. */
  private boolean isSystem(String topic) {
    return systemTopics.contains(topic)
        || TopicNames.isReserved(topic)
        || TopicNames.isRetry(topic)
        || TopicNames.isDeadLetter(topic);
  }

  private static int queues(TopicConfig topic) {
    return Math.max(topic.readQueues(), topic.writeQueues());
  }

  /** Describes a topic, its queues and their offsets. */
  @GetMapping("/{name}")
  @MergedBy(TopicDetailsMerge.class)
  TopicDetails describe(@PathVariable String name) {
    TopicConfig topic = brokers.topic(name);
    List<QueueView> queues = new ArrayList<>();
    long messages = 0;
    for (int queue = 0; queue < queues(topic); queue++) {
      QueueBounds bounds = brokers.current().offsets().bounds(new QueueId(name, queue));
      long stored = messagesIn(new QueueId(name, queue), bounds);
      queues.add(new QueueView(queue, bounds.min(), bounds.max(), stored));
      messages += stored;
    }
    return new TopicDetails(
        view(topic),
        messages,
        queues,
        TopicConsumerView.perSecond(brokers.current(), Flow.Kind.SENT, name, ""),
        TopicConsumerView.of(brokers.current(), name, time.nowMs()),
        report().sizeBytes(name).stream().boxed().findFirst().orElse(null));
  }

  private long messagesIn(QueueId queue, QueueBounds bounds) {
    return Math.max(0, bounds.size() - report().compactedOffsets(queue));
  }

  /** Creates a topic. */
  @RequiresRole(Role.OPERATE)
  @PostMapping
  @AnsweredBy(AnsweredBy.RouteTarget.CATALOG)
  ResponseEntity<TopicView> create(@RequestBody TopicChangeRequest request) {
    TopicWriteService.Update result = writes().create(request);
    TopicConfig created = result.topic();
    return ResponseEntity.created(
            URI.create(
                "/api/v1/topics/"
                    + UriUtils.encodePathSegment(created.name(), StandardCharsets.UTF_8)))
        .body(view(created, result.note().orElse(null), null, null));
  }

  /**
   * The messages that a change deletes.
   *
   * @param unread the number of these messages that some group or device has not received yet; all
   *     of them if no group reads the topic
   * @param delayed the number of these messages that wait for their delivery time or a retry
   * @param inTransactions the number of these messages that open transactions hold; the topic
   *     cannot be deleted while there are any
   * @param readQueues the most queues that a broker keeps readable; absent unless more than
   *     requested
   * @param groups the groups that read the topic
   * @param note any other effect of the change; absent if there is none
   * @param retention the part of the loss that a changed retention causes; absent if the retention
   *     stays the same
   * @param version changes with the topic's settings and brokers; "none" for a new topic
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record TopicLoss(
      long messages,
      long unread,
      long delayed,
      long inTransactions,
      @Nullable Integer readQueues,
      List<String> groups,
      @Nullable String note,
      @Nullable RetentionLoss retention,
      @Nullable String version)
      implements TopicAnswer {

    TopicChanges.Loss counts() {
      return new TopicChanges.Loss(messages, unread, delayed, inTransactions);
    }

    TopicLoss withGroupsAndVersion(List<String> more, String previewed) {
      return new TopicLoss(
          messages,
          unread,
          delayed,
          inTransactions,
          readQueues,
          Stream.concat(groups.stream(), more.stream()).distinct().sorted().toList(),
          note,
          retention,
          previewed);
    }

    /** Returns the total loss of several brokers, with a note about all of them. */
    static TopicLoss ofAll(Collection<TopicLoss> losses, Optional<String> common) {
      return new TopicLoss(
          losses.stream().mapToLong(TopicLoss::messages).sum(),
          losses.stream().mapToLong(TopicLoss::unread).sum(),
          losses.stream().mapToLong(TopicLoss::delayed).sum(),
          losses.stream().mapToLong(TopicLoss::inTransactions).sum(),
          losses.stream()
              .map(TopicLoss::readQueues)
              .filter(Objects::nonNull)
              .reduce(Math::max)
              .orElse(null),
          losses.stream().flatMap(it -> it.groups().stream()).distinct().sorted().toList(),
          Stream.concat(
                  common.stream(), losses.stream().map(TopicLoss::note).filter(Objects::nonNull))
              .distinct()
              .reduce((a, b) -> a + " " + b)
              .orElse(null),
          losses.stream()
              .map(TopicLoss::retention)
              .filter(Objects::nonNull)
              .reduce(RetentionLoss::plus)
              .orElse(null),
          null);
    }
  }

  /** Creates or changes a topic. Settings that the request omits stay unchanged. */
  @RequiresRole(Role.OPERATE)
  @PutMapping("/{name}")
  @AnsweredBy(AnsweredBy.RouteTarget.CATALOG)
  ResponseEntity<TopicAnswer> put(
      @PathVariable String name,
      TopicChangeOptions options,
      @RequestBody TopicChangeRequest request) {
    if (options.isPreview()) {
      return ResponseEntity.ok(writes().previewUpdate(name, request));
    }
    TopicWriteService.Update update = writes().update(name, request, options);
    return ResponseEntity.status(update.existed() ? HttpStatus.OK : HttpStatus.CREATED)
        .body(view(update.topic(), update.note().orElse(null), null, null));
  }

  private TopicWriteService writes() {
    return new TopicWriteService(scopes.current(), retention(), defaultQueues);
  }

  private RetentionReport report() {
    return brokers.current().operations().retention();
  }

  /** Deletes a topic with its messages. */
  @RequiresRole(Role.OPERATE)
  @DeleteMapping("/{name}")
  @AnsweredBy(AnsweredBy.RouteTarget.CATALOG)
  ResponseEntity<TopicLoss> delete(@PathVariable String name, TopicChangeOptions options) {
    if (options.isPreview()) {
      return ResponseEntity.ok(writes().previewDeletion(name));
    }
    writes().delete(name, options);
    return ResponseEntity.noContent().build();
  }
}
