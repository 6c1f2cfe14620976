package io.escrowmq.server.rest.messages;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.NotFoundErrors;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Letter;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Order;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Target;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Resends dead letters: either specified ones, or all that match a filter. */
@RestController
@RequiresRole(Role.OPERATE)
@RequestMapping("/api/v1/dead-letters/{group}/resends")
record ResendController(BrokerResolver brokers, RestCaller caller) {

  private static final Logger LOG = LoggerFactory.getLogger(ResendController.class);

  /**
   * A request returns after it has resent about this many dead letters. To resend more, the client
   * repeats the request with the returned cursor.
   */
  static final int MAX_PER_REQUEST = 10_000;

  /** The queue and offset of a dead letter. */
  record DeadLetterPosition(@Nullable Integer queue, @Nullable Long offset) {}

  /** The filter for the group's dead letters, as in the list of dead letters. */
  record Selection(
      @Nullable String topic,
      @Nullable String search,
      @Nullable String from,
      @Nullable String to) {}

  /**
   * A request to resend dead letters, with either {@code messages} or {@code all}.
   *
   * @param messages the queues and offsets of up to 1000 dead letters
   * @param all a filter, as in the list of dead letters
   * @param preview true to report the effect without changing anything
   * @param expected the number of dead letters that the caller saw; if there are more, nothing is
   *     resent
   * @param again true to include dead letters that were already resent
   * @param reason the reason, which is kept with the dead letters
   * @param cursor the cursor from the previous response, to continue with {@code all}
   */
  record ResendRequest(
      @Nullable List<DeadLetterPosition> messages,
      @Nullable Selection all,
      @Nullable Boolean preview,
      @Nullable Long expected,
      @Nullable Boolean again,
      @Nullable String reason,
      @Nullable String cursor) {

    boolean isPreview() {
      return Boolean.TRUE.equals(preview);
    }

    boolean includesResent() {
      return Boolean.TRUE.equals(again);
    }
  }

  /**
   * The result of a resend or of its preview.
   *
   * @param count the number of dead letters that were, or would be, resent
   * @param to the recipients: only the group, or every group of the original topics
   * @param groups in a preview, the other groups that also receive the messages
   * @param resentBefore the number of dead letters that were skipped because they were already
   *     resent
   * @param complete false if there are more; continue with {@code nextCursor}
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Result(
      boolean applied,
      long count,
      Target to,
      @Nullable SortedSet<String> groups,
      long resentBefore,
      boolean complete,
      @Nullable String nextCursor) {}

  /**
   * Resends the specified dead letters, or all that match a filter. Each message gets the full
   * number of attempts again.
   *
   * @param group the consumer group
   */
  @PostMapping
  Result resend(@PathVariable String group, @RequestBody ResendRequest body) {
    BrokerServices broker = brokers.current();
    ResendContext request =
        new ResendContext(
            broker,
            broker.operations().messageAdmin().deadLetters(),
            group,
            DeadLetterQueues.of(brokers, group),
            body);
    caller.recordReason(body.reason());
    List<DeadLetterPosition> positions = body.messages();
    Selection all = body.all();
    Result result;
    if (positions != null && all == null) {
      result = resendSpecified(request, positions);
    } else if (all != null && positions == null) {
      result = all(request, all);
    } else {
      throw MessageRequestValidator.invalid("Exactly one of 'messages' and 'all' is required");
    }
    if (result.applied() && result.count() > 0) {
      LOG.info(
          "{} dead letters of group {} were resent to the {} by {}",
          result.count(),
          group,
          result.to() == Target.GROUP ? "group" : "topic",
          caller.identity());
    }
    return result;
  }

  /** A request with the broker, the group and the queues to which it applies. */
  private record ResendContext(
      BrokerServices broker,
      DeadLetterDesk desk,
      String group,
      List<QueueId> queues,
      ResendRequest body) {

    Target target() {
      return desk.target(group);
    }

    /** Returns how many of the dead letters at these offsets were already resent. */
    int countResent(QueueId queue, List<Long> offsets) {
      return desk.resends(queue, offsets).size();
    }
  }

  private Result resendSpecified(ResendContext request, List<DeadLetterPosition> positions) {
    List<Letter> deadLetters = letters(request, positions);
    Map<Integer, List<Long>> offsets =
        deadLetters.stream()
            .collect(
                Collectors.groupingBy(
                    Letter::queue, Collectors.mapping(Letter::offset, Collectors.toList())));
    long alreadyResent =
        offsets.entrySet().stream()
            .mapToLong(it -> request.countResent(request.queues().get(it.getKey()), it.getValue()))
            .sum();
    boolean again = request.body().includesResent();
    long count = again ? deadLetters.size() : deadLetters.size() - alreadyResent;
    checkExpected(request.body(), count);
    if (request.body().isPreview()) {
      SortedSet<String> topics = new TreeSet<>();
      deadLetters.forEach(it ->
          topics.add(
              DeadLetterFilter.origin(
                  TopicBrowser.existing(
                      request.broker().offsets(),
                      TopicNames.deadLetterOf(request.group()),
                      it.queue(),
                      it.offset()))));
      return preview(request, count, again ? 0 : alreadyResent, topics);
    }
    if (alreadyResent > 0 && !again) {
      throw ApiException.conflict(
          "RESENT_BEFORE",
          alreadyResent + " of these dead letters were already resent; nothing was sent",
          "To resend them anyway, set \"again\":true (command line: --again); otherwise"
              + " omit them.");
    }
    DeadLetterDesk.Outcome outcome = request.desk().resend(order(request, deadLetters));
    return new Result(true, outcome.sent(), outcome.target(), null, outcome.before(), true, null);
  }

  private static List<Letter> letters(ResendContext request, List<DeadLetterPosition> positions) {
    if (positions.isEmpty() || positions.size() > DeadLetterDesk.MAX_LETTERS) {
      int max = DeadLetterDesk.MAX_LETTERS;
      throw MessageRequestValidator.invalid(
          "'messages' must list 1 to " + max + " dead letters, not " + positions.size());
    }
    Set<Letter> deadLetters = new LinkedHashSet<>();
    for (DeadLetterPosition position : positions) {
      if (position == null || position.queue() == null || position.offset() == null) {
        throw MessageRequestValidator.invalid(
            "Each entry of 'messages' needs 'queue' and 'offset'");
      }
      int queue = position.queue();
      long offset = position.offset();
      MessageRequestValidator.checkQueueAndOffset(queue, offset);
      QueueBounds bounds =
          queue < request.queues().size()
              ? request.broker().offsets().bounds(request.queues().get(queue))
              : QueueBounds.EMPTY;
      if (offset < bounds.min() || offset >= bounds.max()) {
        throw NotFoundErrors.message(
            "offset %s in queue %s of the dead letters of %s"
                .formatted(offset, queue, request.group()));
      }
      deadLetters.add(new Letter(queue, offset));
    }
    return List.copyOf(deadLetters);
  }

  private Result all(ResendContext request, Selection all) {
    ResendRequest body = request.body();
    ResendCursor begin =
        body.cursor() == null
            ? ResendCursor.first(request.broker().offsets(), request.queues())
            : ResendCursor.parse(body.cursor(), request.queues().size());
    // Only the first request, which has no cursor, compares the count with 'expected'. A cursor
    // covers only the dead letters that existed at that request, so their number cannot have grown.
    if (body.isPreview() || (body.expected() != null && body.cursor() == null)) {
      boolean namesGroups = body.isPreview() && request.target() == Target.TOPIC;
      boolean readsMessages = namesGroups || caller.isDeniedTopics();
      Count count = count(request, scanner(request, all, readsMessages, begin));
      checkExpected(body, count.deadLetters());
      if (body.isPreview()) {
        return preview(request, count.deadLetters(), count.alreadyResent(), count.topics());
      }
    }
    // Dead letters that the caller may not see are skipped, which requires reading them.
    return sendAll(request, scanner(request, all, caller.isDeniedTopics(), begin));
  }

  private static DeadLetterScanner scanner(
      ResendContext request, Selection all, boolean readsMessages, ResendCursor begin) {
    return new DeadLetterScanner(
        request.broker().offsets(),
        request.queues(),
        new DeadLetterFilter(all.topic(), all.search()),
        TimeRange.of(all.from(), all.to()),
        readsMessages,
        begin);
  }

  private record Count(long deadLetters, long alreadyResent, SortedSet<String> topics) {}

  private static Count count(ResendContext request, DeadLetterScanner scanner) {
    long deadLetters = 0;
    long alreadyResent = 0;
    SortedSet<String> topics = new TreeSet<>();
    Optional<DeadLetterScanner.ScanBatch> batch = scanner.next();
    while (batch.isPresent()) {
      List<Long> offsets = batch.get().offsets();
      deadLetters += offsets.size();
      if (!request.body().includesResent()) {
        alreadyResent += request.countResent(batch.get().queue(), offsets);
      }
      topics.addAll(batch.get().topics());
      batch = scanner.next();
    }
    return new Count(deadLetters - alreadyResent, alreadyResent, topics);
  }

  private Result sendAll(ResendContext request, DeadLetterScanner scanner) {
    long sent = 0;
    long alreadyResent = 0;
    Optional<DeadLetterScanner.ScanBatch> batch = scanner.next();
    while (batch.isPresent()) {
      List<Letter> deadLetters = new ArrayList<>();
      for (long offset : batch.get().offsets()) {
        deadLetters.add(new Letter(batch.get().queue().queue(), offset));
      }
      if (!deadLetters.isEmpty()) {
        DeadLetterDesk.Outcome outcome = request.desk().resend(order(request, deadLetters));
        sent += outcome.sent();
        alreadyResent += outcome.before();
      }
      if (sent >= MAX_PER_REQUEST) {
        String next = scanner.position().text();
        return new Result(true, sent, request.target(), null, alreadyResent, false, next);
      }
      batch = scanner.next();
    }
    return new Result(true, sent, request.target(), null, alreadyResent, true, null);
  }

  private Order order(ResendContext request, List<Letter> deadLetters) {
    String reason = request.body().reason() == null ? "" : request.body().reason();
    return new Order(
        request.group(), deadLetters, request.body().includesResent(), caller.identity(), reason);
  }

  /**
   * Returns the preview, with the other groups that receive the messages if they are resent to
   * their original topics.
   */
  private static Result preview(
      ResendContext request, long count, long alreadyResent, SortedSet<String> topics) {
    Target target = request.target();
    SortedSet<String> groups = null;
    if (target == Target.TOPIC) {
      groups = new TreeSet<>();
      for (String topic : topics) {
        groups.addAll(request.broker().operations().groups().consuming(topic));
      }
      groups.remove(request.group());
    }
    return new Result(false, count, target, groups, alreadyResent, true, null);
  }

  private static void checkExpected(ResendRequest body, long count) {
    if (body.expected() != null && count > body.expected()) {
      throw ApiException.conflict(
          "MORE_THAN_EXPECTED",
          "There are "
              + count
              + " dead letters now, more than the expected "
              + body.expected()
              + "; nothing was sent",
          "Run the preview again, and send the new number.");
    }
  }
}
