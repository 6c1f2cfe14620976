package io.escrowmq.broker.pop;

import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.pop.InFlight.Again;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.StorageHealth;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the messages for a request in one queue, without changing the queue's state. May block for I/O.
 */
record QueueReader(String group, QueueId queue, ReadSide side, int maxBytes) {

  private static final Logger LOG = LoggerFactory.getLogger(QueueReader.class);
  private static final int FILTERED_READ_MESSAGES = 1024;
  private static final int MAX_READS = 16;

  /**
   * The maximum number of in-flight messages per group and queue. At this limit, the group receives only redeliveries.
   */
  static final int MOST_OUT = 20_000;

  /**
   * The time limit of a scan. Acknowledgements for the same queue wait while the scan runs.
   */
  private static final long MAX_LOOKING_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /**
   * The maximum size of the dead letters in one batch; the rest follow in the next batch.
   */
  private static final long MAX_DEAD_LETTER_BYTES = 4 * 1024 * 1024;

  /**
   * Plans the redeliveries first, then new messages. The plan must be closed if it is not used.
   */
  Plan plan(InFlight flight, Order order, long nowMs) {
    Plan plan = new Plan(flight.cursor());
    boolean whole = false;
    try {
      List<Again> again =
          order.ordered() ? flight.inOrder(nowMs, order.max()) : flight.due(nowMs, order.max());
      readAgain(plan, again, side.maxRetries(group), order.ordered());
      int room = Math.min(order.max() - plan.messages.size(), MOST_OUT - flight.size());
      // A retried ordered request receives the same messages as before, and no additional ones.
      boolean repeats = order.ordered() && flight.isAnyOut(nowMs);
      // A new message must also not overtake a pending redelivery that has not been examined yet.
      boolean overtakes = order.ordered() && again.size() < flight.size();
      if (room > 0 && !plan.stopped && !repeats && !overtakes) {
        readNew(plan, order.filter(), room);
        plan.unfinished = plan.messages.isEmpty() && plan.cursor < plan.end;
      } else {
        plan.end = Math.max(plan.cursor, side.log().bounds(queue).max());
      }
      whole = true;
      return plan;
    } finally {
      if (!whole) {
        plan.close();
      }
    }
  }

  /**
   * Plans dead letters for the expired messages that have exhausted their retries. The other messages are unchanged.
   */
  Plan exhausted(InFlight flight, List<Again> due) {
    int maxRetries = side.maxRetries(group);
    Plan plan = new Plan(flight.cursor());
    try {
      readAgain(
          plan, due.stream().filter(it -> it.attempt() > maxRetries).toList(), maxRetries, false);
    } finally {
      plan.close();
    }
    return plan;
  }

  /**
   * Plans the dead letter for an in-flight message that its consumer has given up.
   */
  Plan givenUp(InFlight flight, long offset) {
    int attempt = flight.attemptOf(offset);
    Plan plan = new Plan(flight.cursor());
    try {
      readAgain(plan, List.of(new Again(offset, attempt + 1)), attempt, false);
    } finally {
      plan.close();
    }
    if (plan.deadLetters.isEmpty() && plan.lost.isEmpty()) {
      throw new BrokerException(
          ErrorCode.STORE_FULL,
          "message " + offset + " of " + queue + " cannot become a dead letter now",
          "Try again; the server's log gives the reason.");
    }
    return plan;
  }

  private void readAgain(Plan plan, List<Again> again, int maxRetries, boolean ordered) {
    List<Again> sorted = new ArrayList<>(again);
    sorted.sort(Comparator.comparingLong(Again::offset));
    int bytes = 0;
    for (int from = 0; from < sorted.size() && !plan.stopped; ) {
      int to = endOfRun(sorted, from);
      int room = Math.max(1, maxBytes - bytes);
      MessageBatch batch =
          side.log().read(queue, sorted.get(from).offset(), new ReadLimits(to - from, room));
      plan.sources.add(batch);
      if (batch.messages().isEmpty()) {
        plan.lost.add(sorted.get(from).offset());
        from++;
        continue;
      }
      for (Message message : batch.messages()) {
        take(plan, message, sorted.get(from).attempt(), maxRetries, ordered);
        bytes += message.size();
        from++;
      }
      if (bytes >= maxBytes) {
        plan.stopped = true;
      }
    }
  }

  private static int endOfRun(List<Again> sorted, int from) {
    int to = from + 1;
    while (to < sorted.size() && sorted.get(to).offset() == sorted.get(to - 1).offset() + 1) {
      to++;
    }
    return to;
  }

  private void take(Plan plan, Message message, int attempt, int maxRetries, boolean ordered) {
    if (plan.stopped && ordered) {
      return;
    }
    if (attempt <= maxRetries) {
      plan.give(message, attempt);
    } else if (!bury(plan, message, attempt)) {
      plan.stopped |= ordered;
    }
  }

  private boolean bury(Plan plan, Message message, int attempt) {
    long bytes =
        plan.deadLetters.values().stream().mapToLong(it -> it.message().size()).sum()
            + message.size();
    if (!plan.deadLetters.isEmpty() && bytes > MAX_DEAD_LETTER_BYTES) {
      return false;
    }
    if (side.storage().maintenance().health().state() == StorageHealth.State.FULL) {
      // A full store would reject the whole batch because of the dead letter, including the
      // request's other changes.
      return false;
    }
    try {
      Message last = message.withReconsumeTimes(message.reconsumeTimes() + attempt - 1);
      plan.deadLetters.put(message.queueOffset(), side.redelivery().deadLetterOf(group, last));
      return true;
    } catch (BrokerException e) {
      LOG.warn(
          "message {} of {} cannot become a dead letter of group {}: {}. It stays in its" + " queue until this succeeds",
          message.queueOffset(),
          queue,
          group,
          e.describe());
      return false;
    }
  }

  private void readNew(Plan plan, MessageFilter filter, int room) {
    long stopNanos = side.time().nanos() + MAX_LOOKING_NANOS;
    int left = room;
    for (int reads = 0; left > 0 && (reads == 0 || mayGoOn(reads, stopNanos)); reads++) {
      int wanted = filter.wantsAll() ? left : FILTERED_READ_MESSAGES;
      MessageBatch batch = side.log().read(queue, plan.cursor, new ReadLimits(wanted, maxBytes));
      plan.sources.add(batch);
      QueueBounds bounds = batch.bounds();
      plan.end = Math.max(bounds.max(), plan.cursor);
      if (plan.cursor < bounds.min()) {
        plan.cursor = bounds.min();
        continue;
      }
      if (batch.messages().isEmpty()) {
        return;
      }
      int before = plan.messages.size();
      look(plan, filter, batch.messages(), left);
      left -= plan.messages.size() - before;
      // Return the messages found so far instead of keeping the consumer waiting.
      if (!plan.messages.isEmpty()) {
        return;
      }
    }
  }

  private boolean mayGoOn(int reads, long stopNanos) {
    return reads < MAX_READS && side.time().nanos() - stopNanos < 0;
  }

  private static void look(Plan plan, MessageFilter filter, List<Message> messages, int room) {
    int left = room;
    for (Message message : messages) {
      if (left == 0) {
        return;
      }
      plan.cursor = message.queueOffset() + 1;
      if (filter.matches(message)) {
        plan.give(message, 0);
        left--;
      }
    }
  }
}
