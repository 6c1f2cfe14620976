package io.escrowmq.server.rest.messages;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.letters.DeadLetterChange;
import io.escrowmq.broker.letters.DeadLetterChange.Effect;
import io.escrowmq.broker.letters.DeadLetterChange.Operation;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.NotFoundErrors;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.messages.DeadLetterChangeRequest.Position;
import io.escrowmq.server.rest.messages.DeadLetterChangeRequest.Selection;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Letter;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Order;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Target;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Selects the dead letters of one request, and passes them to the broker in batches. The selection
 * sees the messages as the caller does, so a filter cannot test a masked field. Blocks.
 */
final class DeadLetterChangeRunner {

  private static final Logger LOG = LoggerFactory.getLogger(DeadLetterChangeRunner.class);

  /** A request returns a cursor after it has changed about this many dead letters. */
  private static final int MAX_PER_REQUEST = 10_000;

  private final BrokerServices broker;
  private final RestCaller caller;
  private final TimeSource time;
  private final String group;
  private final List<QueueId> queues;
  private final DeadLetterChangeRequest request;
  private final Operation operation;

  DeadLetterChangeRunner(
      BrokerResolver brokers,
      RestCaller caller,
      TimeSource time,
      String group,
      DeadLetterChangeRequest request,
      Operation operation) {
    this.broker = brokers.current();
    this.caller = caller;
    this.time = time;
    this.group = group;
    this.queues = DeadLetterQueues.of(brokers, group);
    this.request = request;
    this.operation = operation;
  }

  DeadLetterChangeResult run() {
    caller.recordReason(request.reason());
    List<Position> positions = request.messages();
    Selection all = request.all();
    DeadLetterChangeResult result;
    if (positions != null && all == null) {
      result = changeSpecified(letters(positions));
    } else if (all != null && positions == null) {
      result = changeAll(all);
    } else {
      throw MessageRequestValidator.invalid("Exactly one of 'messages' and 'all' is required");
    }
    if (result.applied() && result.count() > 0) {
      LOG.info(
          "{} dead letters of group {} were changed by {}: {}",
          result.count(),
          group,
          caller.identity(),
          operation);
    }
    return result;
  }

  private DeadLetterChangeResult changeSpecified(List<Letter> deadLetters) {
    Effect preview = change(deadLetters, true);
    if (preview.gone() > 0) {
      throw NotFoundErrors.message(
          "the position of " + preview.gone() + " of these dead letters of " + group);
    }
    request.requireExpected(preview.count());
    if (request.previews()) {
      return result(preview, null);
    }
    if (preview.resentBefore() > 0) {
      throw ApiException.conflict(
          "RESENT_BEFORE",
          preview.resentBefore() + " of these dead letters were already resent; nothing was sent",
          "To include them anyway, set \"again\":true (command line: --again); otherwise omit them.");
    }
    if (preview.handled() > 0) {
      throw ApiException.conflict(
          "HANDLED",
          "A dead-letter handler has consumed, or has yet to finish, "
              + preview.handled()
              + " of these dead letters; nothing was sent",
          DeadLetterChangeResult.HANDLED_HINT);
    }
    if (preview.superseded() > 0) {
      throw ApiException.conflict(
          "SUPERSEDED",
          "The keys of "
              + preview.superseded()
              + " of these dead letters have a newer value or were deleted; nothing was sent",
          "To deliver the old values anyway, set \"superseded\":true (command line: --superseded); otherwise purge them.");
    }
    return result(change(deadLetters, false), null);
  }

  private List<Letter> letters(List<Position> positions) {
    if (positions.isEmpty() || positions.size() > DeadLetterDesk.MAX_LETTERS) {
      int max = DeadLetterDesk.MAX_LETTERS;
      throw MessageRequestValidator.invalid(
          "'messages' must list 1 to " + max + " dead letters, not " + positions.size());
    }
    Set<Letter> deadLetters = new LinkedHashSet<>();
    for (Position position : positions) {
      if (position == null || position.queue() == null || position.offset() == null) {
        throw MessageRequestValidator.invalid(
            "Each entry of 'messages' needs 'queue' and 'offset'");
      }
      BrokerResolver.requireOwn(broker, position.broker());
      int queue = position.queue();
      long offset = position.offset();
      MessageRequestValidator.checkQueueAndOffset(queue, offset);
      QueueBounds bounds =
          queue < queues.size() ? broker.offsets().bounds(queues.get(queue)) : QueueBounds.EMPTY;
      if (offset < bounds.min() || offset >= bounds.max()) {
        throw NotFoundErrors.message(
            "offset %s in queue %s of the dead letters of %s".formatted(offset, queue, group));
      }
      deadLetters.add(new Letter(queue, offset));
    }
    return List.copyOf(deadLetters);
  }

  private DeadLetterChangeResult changeAll(Selection all) {
    ResendCursor begin =
        ResendCursor.of(
            request.cursor(), broker.offsets(), queues, TimeRange.of(time, all.from(), all.to()));
    // Only the first request, which has no cursor, compares the count with 'expected'. A cursor
    // covers only the dead letters that existed at that request, so their number cannot have grown.
    boolean counts = request.expected() != null || operation instanceof DeadLetterChange.Purge;
    if (request.previews() || (counts && request.cursor() == null)) {
      DeadLetterChangeResult preview = scan(all, begin, true);
      request.requireConfirmed(preview);
      if (request.previews()) {
        return preview.withPreviewCursor(begin.text());
      }
    }
    return scan(all, begin, false);
  }

  private DeadLetterChangeResult scan(Selection all, ResendCursor begin, boolean preview) {
    // Dead letters that the caller may not see are skipped, which requires reading them.
    DeadLetterScanner scanner =
        new DeadLetterScanner(
            broker.offsets(),
            queues,
            new DeadLetterFilter(all.topic(), all.search(), all.error()).reportingTo(caller),
            caller.isDeniedTopics(),
            begin);
    Effect effect = Effect.NONE;
    for (var batch = scanner.next(); batch.isPresent(); batch = scanner.next()) {
      effect = effect.plus(change(batch.get().letters(), preview));
      if (!preview && effect.count() >= MAX_PER_REQUEST) {
        return result(effect, scanner.position().text());
      }
    }
    return result(effect, null);
  }

  private Effect change(List<Letter> deadLetters, boolean preview) {
    Order order =
        new Order(
            group,
            deadLetters,
            Boolean.TRUE.equals(request.again()),
            caller.identity(),
            Objects.requireNonNullElse(request.reason(), ""));
    return BrokerAdmin.of(broker)
        .deadLetters()
        .change(
            new DeadLetterChange(
                order,
                operation,
                preview,
                request.all() == null,
                Boolean.TRUE.equals(request.handled())));
  }

  private DeadLetterChangeResult result(Effect effect, @Nullable String cursor) {
    Target to =
        switch (operation) {
          case DeadLetterChange.ResendToGroup _ -> Target.GROUP;
          case DeadLetterChange.Move _ -> Target.TOPIC;
          case DeadLetterChange.Purge _ -> null;
        };
    SortedSet<String> groups =
        request.previews()
                && effect.count() > 0
                && operation instanceof DeadLetterChange.Move(String topic)
            ? new TreeSet<>(broker.operations().groups().consuming(topic))
            : null;
    return new DeadLetterChangeResult(
        !request.previews(),
        effect.count(),
        to,
        groups,
        effect.resentBefore(),
        effect.superseded(),
        effect.handled() == 0 ? null : effect.handled(),
        effect.handled() == 0 ? null : DeadLetterChangeResult.HANDLED_HINT,
        cursor == null,
        cursor,
        null);
  }
}
