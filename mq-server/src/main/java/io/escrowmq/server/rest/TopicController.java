package io.escrowmq.server.rest;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.server.overview.Readers;
import io.escrowmq.server.overview.Unread;
import io.escrowmq.server.settings.EscrowSettings;
import io.escrowmq.spi.protocol.Flow;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.JointTransactions;
import io.escrowmq.tx.audit.AuditTrail;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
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

/** Topics and their queues. */
@RestController
@Needs(Role.LOOK)
@RequestMapping("/api/v1/topics")
final class TopicController {

  private final Doors doors;

  /**
   * The system topics that are recognized by their full name.
   */
  private final Set<String> systemTopics;

  private final int defaultQueues;
  private final TimeSource time = TimeSource.system();

  TopicController(Doors doors, EscrowSettings settings) {
    this.doors = doors;
    this.systemTopics =
        Set.of(
            AuditTrail.QUEUE.topic(),
            JointTransactions.QUEUE.topic(),
            TopicNames.TRACE,
            TopicNames.replyOf(settings.cluster().name()));
    this.defaultQueues = settings.topics().defaultQueues();
  }

  /**
   * The resulting topic, or the result of a preview.
   */
  sealed interface TopicAnswer permits TopicView, TopicLoss {}

  /**
   * A topic without its queues.
   * @param note the effect of the change on existing messages; absent if there is none
   * @param messages the number of messages in all queues; only in lists with {@code limit}
   * @param consumerGroups the groups that subscribe to the topic or have offsets in it; only in lists with {@code limit}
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
      @Nullable String note,
      @Nullable Long messages,
      @Nullable List<String> consumerGroups)
      implements TopicAnswer {

    static TopicView of(TopicConfig topic) {
      return of(topic, null, null, null);
    }

    static TopicView of(
        TopicConfig topic,
        @Nullable String note,
        @Nullable Long messages,
        @Nullable List<String> consumerGroups) {
      return new TopicView(
          topic.name(),
          topic.readQueues(),
          topic.writeQueues(),
          topic.readable(),
          topic.writable(),
          topic.ordered(),
          topic.attributes(),
          note,
          messages,
          consumerGroups);
    }
  }

  /** A queue: offsets {@code minOffset} (inclusive) to {@code maxOffset} (exclusive). */
  record QueueView(int queue, long minOffset, long maxOffset, long messages) {}

  /**
   * A topic with its queues and its consumer groups.
   * @param inPerSecond the rate of incoming messages over the last minute; absent if this broker does not measure it
   * @param readers up to 100 consumer groups, largest lag first
   */
  record TopicDetails(
      TopicView topic,
      long messages,
      List<QueueView> queues,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Double inPerSecond,
      List<TopicReader> readers) {}

  /**
   * The requested settings of a topic. An absent setting keeps its value or gets the default.
   */
  record TopicWish(
      @Nullable String name,
      @Nullable Integer queues,
      @Nullable Integer readQueues,
      @Nullable Integer writeQueues,
      @Nullable Boolean readable,
      @Nullable Boolean writable,
      @Nullable Boolean ordered,
      @Nullable Map<String, String> attributes) {}

  /**
   * The filter for topics.
   * @param limit the maximum number of topics in a response, 1 to 500; all if absent
   * @param cursor the cursor from the previous response
   * @param search a case-insensitive substring of the topic's name
   * @param system whether to include system topics and the topics of groups; if absent, they are included only without {@code limit}
   */
  record Question(
      @Nullable Integer limit,
      @Nullable String cursor,
      @Nullable String search,
      @Nullable Boolean system) {}

  /**
   * A list of topics.
   * @param total the number of topics that match the search
   * @param nextCursor the cursor of the next page; absent on the last page
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Topics(List<TopicView> topics, @Nullable Integer total, @Nullable String nextCursor) {}

  /**
   * Lists all topics, or one page of them.
   */
  @GetMapping
  @AnsweredBy(AnsweredBy.Who.THIS_SERVER_FOR_ALL)
  Topics list(Question question) {
    boolean system = either(question.system(), question.limit() == null);
    List<TopicConfig> all =
        doors.current().topics().list().stream()
            .filter(topic -> system || !isSystem(topic.name()))
            .toList();
    if (question.limit() == null) {
      return new Topics(
          all.stream()
              .filter(topic -> Page.matches(topic.name(), question.search()))
              .map(TopicView::of)
              .toList(),
          null,
          null);
    }
    Page<TopicConfig> page =
        Page.of(
            all,
            Page.Wish.of(question.limit(), question.cursor(), question.search()),
            TopicConfig::name,
            TopicConfig::name);
    return new Topics(views(page.entries()), page.total(), page.nextCursor());
  }

  /**
   * Whether the topic is internal, and was not created for an application's messages.
   */
  private boolean isSystem(String topic) {
    return systemTopics.contains(topic)
        || TopicNames.isReserved(topic)
        || TopicNames.isRetry(topic)
        || TopicNames.isDeadLetter(topic);
  }

  /**
   * Returns the views with message counts and groups, unless the response covers several brokers.
   */
  private List<TopicView> views(List<TopicConfig> topics) {
    if (!doors.toOneBroker()) {
      return topics.stream().map(TopicView::of).toList();
    }
    Map<String, List<String>> readers =
        Readers.of(
            doors.current().operations().groups(),
            topics.stream().map(TopicConfig::name).collect(Collectors.toSet()));
    return topics.stream()
        .map(topic ->
            TopicView.of(
                topic, null, messages(topic, 0), readers.getOrDefault(topic.name(), List.of())))
        .toList();
  }

  private long messages(TopicConfig topic, int fromQueue) {
    long messages = 0;
    for (int queue = fromQueue; queue < queues(topic); queue++) {
      messages += doors.current().offsets().bounds(new QueueId(topic.name(), queue)).size();
    }
    return messages;
  }

  private static int queues(TopicConfig topic) {
    return Math.max(topic.readQueues(), topic.writeQueues());
  }

  /**
   * Describes a topic, its queues and their offsets.
   */
  @GetMapping("/{name}")
  TopicDetails describe(@PathVariable String name) {
    TopicConfig topic = existing(name);
    List<QueueView> queues = new ArrayList<>();
    long messages = 0;
    for (int queue = 0; queue < queues(topic); queue++) {
      QueueBounds bounds = doors.current().offsets().bounds(new QueueId(name, queue));
      queues.add(new QueueView(queue, bounds.min(), bounds.max(), bounds.size()));
      messages += bounds.size();
    }
    return new TopicDetails(
        TopicView.of(topic),
        messages,
        queues,
        TopicReader.perSecond(doors.current(), Flow.Kind.SENT, name, ""),
        TopicReader.of(doors.current(), name, time.nowMs()));
  }

  /** Creates a topic. */
  @Needs(Role.OPERATE)
  @PostMapping
  @AnsweredBy(AnsweredBy.Who.EACH_BROKER)
  ResponseEntity<TopicView> create(@RequestBody TopicWish wish) {
    String name = wish.name();
    if (name == null || name.isBlank()) {
      throw ApiException.invalid(
          "The request names no topic",
          "Send a JSON object with 'name', for example {\"name\":\"orders\",\"queues\":4}.");
    }
    if (find(name).isPresent()) {
      throw ApiException.conflict(
          "TOPIC_EXISTS",
          "Topic " + name + " exists already",
          "Change it with PUT /api/v1/topics/" + name + ".");
    }
    TopicConfig created = merged(TopicConfig.of(name, defaultQueues), wish);
    doors.current().topics().createOrUpdate(created);
    return ResponseEntity.created(URI.create("/api/v1/topics/" + name)).body(TopicView.of(created));
  }

  /**
   * The options of a change that may lose messages.
   * @param preview true to report the loss without changing anything
   * @param expected the maximum number of unread messages that may be lost, as in {@code unread} of the preview
   * @param reason the reason, which is kept in the audit log
   */
  record Care(@Nullable Boolean preview, @Nullable Long expected, @Nullable String reason) {

    boolean only() {
      return Boolean.TRUE.equals(preview);
    }
  }

  /**
   * The messages that a change deletes or hides.
   * @param unread the number of these messages that some group has not received yet; all of them if no group reads the topic
   * @param groups the groups that read the topic
   * @param note any other effect of the change; absent if there is none
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record TopicLoss(long messages, long unread, List<String> groups, @Nullable String note)
      implements TopicAnswer {

    /**
     * Returns the total loss of several brokers.
     */
    static TopicLoss ofAll(List<TopicLoss> losses) {
      return new TopicLoss(
          losses.stream().mapToLong(TopicLoss::messages).sum(),
          losses.stream().mapToLong(TopicLoss::unread).sum(),
          losses.stream().flatMap(it -> it.groups().stream()).distinct().sorted().toList(),
          losses.stream().map(TopicLoss::note).filter(Objects::nonNull).findFirst().orElse(null));
    }
  }

  /**
   * Creates or changes a topic. Settings that the request omits stay unchanged.
   */
  @Needs(Role.OPERATE)
  @PutMapping("/{name}")
  @AnsweredBy(AnsweredBy.Who.EACH_BROKER)
  @MergedBy(TopicChangeMerge.class)
  ResponseEntity<TopicAnswer> put(
      @PathVariable String name, Care care, @RequestBody TopicWish wish) {
    Optional<TopicConfig> before = find(name);
    TopicConfig wanted = merged(before.orElse(TopicConfig.of(name, defaultQueues)), wish);
    int unread = before.isPresent() ? queuesWithUnread(before.get(), wanted.readQueues()) : 0;
    String note = null;
    if (unread > wanted.readQueues()) {
      String queues = "queues " + wanted.readQueues() + " to " + (unread - 1);
      if (wish.readQueues() == null) {
        wanted = withReadQueues(wanted, unread);
        note =
            queues
                + " have unread messages: they accept no new messages and stay readable." + " Repeat the request when they have been read.";
      } else {
        note = queues + " have unread messages, which " + unread + " read queues bring back.";
      }
    }
    if (care.only() || care.expected() != null) {
      TopicLoss loss = loss(before.orElse(wanted), wanted.readQueues(), note);
      if (care.only()) {
        return ResponseEntity.ok(loss);
      }
      Expected.require(care.expected(), loss);
    }
    doors.current().topics().createOrUpdate(wanted);
    return ResponseEntity.status(before.isPresent() ? HttpStatus.OK : HttpStatus.CREATED)
        .body(TopicView.of(wanted, note, null, null));
  }

  /**
   * Returns the loss that results from removing the given queue and all higher queues.
   */
  private TopicLoss loss(TopicConfig topic, int fromQueue, @Nullable String note) {
    Unread unread = Unread.of(doors.current(), topic.name());
    return new TopicLoss(
        messages(topic, fromQueue),
        IntStream.range(fromQueue, queues(topic)).mapToLong(unread::in).sum(),
        doors.current().operations().groups().consuming(topic.name()),
        note);
  }

  /**
   * Returns the number of read queues that are needed so that no group misses a message, or 0 if the requested number is enough.
   */
  private int queuesWithUnread(TopicConfig topic, int wanted) {
    if (wanted >= topic.readQueues()) {
      return 0;
    }
    Unread unread = Unread.of(doors.current(), topic.name());
    for (int number = topic.readQueues() - 1; number >= wanted; number--) {
      if (unread.in(number) > 0) {
        return number + 1;
      }
    }
    return 0;
  }

  private static TopicConfig withReadQueues(TopicConfig topic, int readQueues) {
    return new TopicConfig(
        topic.name(),
        readQueues,
        topic.writeQueues(),
        topic.permission(),
        topic.systemFlag(),
        topic.ordered(),
        topic.attributes());
  }

  /** Deletes a topic with its messages. */
  @Needs(Role.OPERATE)
  @DeleteMapping("/{name}")
  @AnsweredBy(AnsweredBy.Who.EACH_BROKER)
  @MergedBy(TopicChangeMerge.class)
  ResponseEntity<TopicLoss> delete(@PathVariable String name, Care care) {
    TopicConfig topic = existing(name);
    if (care.only()) {
      return ResponseEntity.ok(loss(topic, 0, null));
    }
    if (care.expected() != null) {
      Expected.require(care.expected(), loss(topic, 0, null));
    }
    doors.current().topics().delete(name);
    return ResponseEntity.noContent().build();
  }

  private static TopicConfig merged(TopicConfig before, TopicWish wish) {
    boolean readable = either(wish.readable(), before.readable());
    boolean writable = either(wish.writable(), before.writable());
    int permission =
        (before.permission() & TopicConfig.INHERIT)
            | (readable ? TopicConfig.READ : 0)
            | (writable ? TopicConfig.WRITE : 0);
    return new TopicConfig(
        before.name(),
        either(wish.readQueues(), either(wish.queues(), before.readQueues())),
        either(wish.writeQueues(), either(wish.queues(), before.writeQueues())),
        permission,
        before.systemFlag(),
        either(wish.ordered(), before.ordered()),
        either(wish.attributes(), before.attributes()));
  }

  private static <T> T either(@Nullable T wanted, T otherwise) {
    return wanted == null ? otherwise : wanted;
  }

  private TopicConfig existing(String name) {
    return find(name).orElseThrow(() -> NotFound.topic(name));
  }

  private Optional<TopicConfig> find(String name) {
    return doors.current().topics().configured(name);
  }
}
