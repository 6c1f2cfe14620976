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

  /** Those that are known by their whole name. */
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

  /** The topic as it is now, or what a preview says. */
  sealed interface TopicAnswer permits TopicView, TopicLoss {}

  /**
   * A topic without its queues.
   *
   * @param note what its change means for messages that are there; absent if nothing
   * @param messages in all its queues; only in lists with {@code limit}
   * @param consumerGroups groups that subscribe to it or have read of it; only in lists with {@code
   *     limit}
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
   * A topic with its queues and who reads them.
   *
   * @param inPerSecond messages that came each second of the last minute; absent if this broker
   *     does not count them
   * @param readers consumer groups, those first that are furthest behind; 100 at most
   */
  record TopicDetails(
      TopicView topic,
      long messages,
      List<QueueView> queues,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Double inPerSecond,
      List<TopicReader> readers) {}

  /** What a caller wants of a topic; what is absent keeps its value or gets the default. */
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
   * Which topics are wanted.
   *
   * @param limit most topics of an answer, 1 to 500; all if absent
   * @param cursor what the previous answer gave
   * @param search part of a topic's name, letter case ignored
   * @param system whether topics of the system and of groups are wanted, too; if absent, only where
   *     there is no {@code limit}
   */
  record Question(
      @Nullable Integer limit,
      @Nullable String cursor,
      @Nullable String search,
      @Nullable Boolean system) {}

  /**
   * A list of topics.
   *
   * @param total all that match the search
   * @param nextCursor where to go on; absent at the end
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Topics(List<TopicView> topics, @Nullable Integer total, @Nullable String nextCursor) {}

  /** All topics, or a part of the list. */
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

  /** Whether nobody made the topic for messages of an application. */
  private boolean isSystem(String topic) {
    return systemTopics.contains(topic)
        || TopicNames.isReserved(topic)
        || TopicNames.isRetry(topic)
        || TopicNames.isDeadLetter(topic);
  }

  /** With their messages and groups, unless several brokers answer together. */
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

  /** A topic, its queues and their offsets. */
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
   * A change that may lose something.
   *
   * @param preview true to change nothing and hear what would be lost
   * @param expected most messages that nobody read and that may be lost, as {@code unread} of the
   *     preview
   * @param reason why; kept in the audit log
   */
  record Care(@Nullable Boolean preview, @Nullable Long expected, @Nullable String reason) {

    boolean only() {
      return Boolean.TRUE.equals(preview);
    }
  }

  /**
   * What a change loses or hides.
   *
   * @param unread how many of the messages a group did not get yet; all if no group reads
   * @param groups who reads the topic
   * @param note what else the change means; absent if nothing
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record TopicLoss(long messages, long unread, List<String> groups, @Nullable String note)
      implements TopicAnswer {

    /** What several brokers lose together. */
    static TopicLoss ofAll(List<TopicLoss> losses) {
      return new TopicLoss(
          losses.stream().mapToLong(TopicLoss::messages).sum(),
          losses.stream().mapToLong(TopicLoss::unread).sum(),
          losses.stream().flatMap(it -> it.groups().stream()).distinct().sorted().toList(),
          losses.stream().map(TopicLoss::note).filter(Objects::nonNull).findFirst().orElse(null));
    }
  }

  /** Creates or changes a topic; what the request does not name stays as it is. */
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
                + " have unread messages: they take no new ones and stay readable. Ask for the same"
                + " again when they are read.";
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

  /** What is lost without the queues from this one on. */
  private TopicLoss loss(TopicConfig topic, int fromQueue, @Nullable String note) {
    Unread unread = Unread.of(doors.current(), topic.name());
    return new TopicLoss(
        messages(topic, fromQueue),
        IntStream.range(fromQueue, queues(topic)).mapToLong(unread::in).sum(),
        doors.current().operations().groups().consuming(topic.name()),
        note);
  }

  /** So many queues the topic needs that no group misses a message; 0 if none beyond the wanted. */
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
