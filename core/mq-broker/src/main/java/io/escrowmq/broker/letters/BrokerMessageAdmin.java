package io.escrowmq.broker.letters;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.messages.RecallHandle;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.DelayedMessageLookups;
import io.escrowmq.broker.sending.DelayedMessageCanceller;
import io.escrowmq.broker.sending.DelayedMessageWriter;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.letters.MessageDesk.DelayedMessage;
import io.escrowmq.spi.protocol.letters.MessageDesk.DelayedPage;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Serves operators' requests about individual messages: traces, delayed messages and dead letters.
 */
public final class BrokerMessageAdmin implements MessageDesk {

  private static final long MAX_SCAN_NANOS = TimeUnit.MILLISECONDS.toNanos(150);
  private static final int PAGE_SIZE = 1_000;

  private final Escrow escrow;
  private final MessageTracer tracer;
  private final GroupDirectory directory;
  private final TimeSource time;
  private final DelayedMessageCanceller canceller;
  private final DeadLetterAdmin deadLetterAdmin;

  public BrokerMessageAdmin(
      BlockStorage storage,
      TimeSource time,
      DelayedMessageCanceller canceller,
      FailedMessages failed,
      DeadLetterAdmin deadLetterAdmin,
      GroupDirectory directory) {
    this.deadLetterAdmin = deadLetterAdmin;
    this.canceller = canceller;
    this.tracer = failed.tracer();
    this.directory = directory;
    this.escrow = storage.escrow();
    this.time = time;
  }

  @Override
  public List<Course> courses(Message message) {
    return BrokerExceptions.translate(() -> tracer.of(message, directory));
  }

  @Override
  public DelayedPage delayed(Optional<String> topic, Optional<String> cursor, int limit) {
    return BrokerExceptions.translate(() -> delayedPage(topic, cursor, limit));
  }

  @Override
  public List<Message> recallable(String recallHandle) {
    RecallHandle handle = RecallHandle.decode(recallHandle);
    return BrokerExceptions.translate(() ->
        DelayedMessageWriter.holdsOf(handle).stream()
            .flatMap(id -> escrow.get(id).stream())
            .map(HeldMessage::message)
            .toList());
  }

  @Override
  public Optional<HeldMessage> delayedMessage(String id) {
    return BrokerExceptions.translate(() -> canceller.find(id));
  }

  @Override
  public DelayedMessage cancelDelayed(String id, boolean preview) {
    return BrokerExceptions.translate(() -> toDelayedMessage(canceller.cancel(id, preview)));
  }

  @Override
  public DelayedMessage deliverDelayed(String id, boolean preview) {
    return BrokerExceptions.translate(() -> toDelayedMessage(canceller.deliver(id, preview)));
  }

  @Override
  public DeadLetterAdmin deadLetters() {
    return deadLetterAdmin;
  }

  /**
   * Lists delayed messages in order of delivery time. A scan stops after {@code MAX_SCAN_NANOS},
   * and returns a cursor from which the next request continues. Blocks.
   */
  @SuppressWarnings("LoopConditionChecker") // The loop ends with a break.
  private DelayedPage delayedPage(Optional<String> topic, Optional<String> cursor, int limit) {
    Optional<HoldEntry> after = cursor.map(BrokerMessageAdmin::parseCursor);
    long total = countDelayed(topic);
    List<DelayedMessage> found = new ArrayList<>();
    long scanned = 0;
    long stopNanos = time.nanos() + MAX_SCAN_NANOS;
    while (total > 0) {
      int pageSize = topic.isPresent() ? PAGE_SIZE : Math.min(PAGE_SIZE, limit + 1);
      List<HoldEntry> page = escrow.due(HoldKind.DELAY, after, Long.MAX_VALUE, pageSize);
      for (HoldEntry entry : page) {
        if (found.size() == limit) {
          return new DelayedPage(total, scanned, found, after.map(BrokerMessageAdmin::cursorOf));
        }
        scanned++;
        after = Optional.of(entry);
        if (matches(topic, entry.queue().topic())) {
          escrow.get(entry.id()).map(BrokerMessageAdmin::toDelayedMessage).ifPresent(found::add);
        }
      }
      if (page.size() < pageSize) {
        break;
      }
      if (time.nanos() - stopNanos >= 0) {
        return new DelayedPage(total, scanned, found, after.map(BrokerMessageAdmin::cursorOf));
      }
    }
    return new DelayedPage(total, scanned, found, Optional.empty());
  }

  private long countDelayed(Optional<String> topic) {
    return escrow.counts().entrySet().stream()
        .filter(it -> it.getKey().kind() == HoldKind.DELAY)
        .filter(it -> matches(topic, it.getKey().topic()))
        .mapToLong(Map.Entry::getValue)
        .sum();
  }

  private static boolean matches(Optional<String> topic, String name) {
    return topic.map(name::equals).orElseGet(() -> !TopicNames.isRetry(name));
  }

  private static String cursorOf(HoldEntry entry) {
    return entry.wakeAtMs() + "-" + entry.id();
  }

  private static HoldEntry parseCursor(String cursor) {
    int between = cursor.indexOf('-');
    try {
      return DelayedMessageLookups.cursor(
          Long.parseLong(cursor, 0, Math.max(0, between), 10),
          HoldId.parse(cursor.substring(between + 1)));
    } catch (IllegalArgumentException _) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER, "the cursor is invalid", "Start again without a cursor.");
    }
  }

  private static DelayedMessage toDelayedMessage(HeldMessage held) {
    Message message = held.message();
    return new DelayedMessage(
        message.topic(),
        MessageOrigin.all(message),
        message.uniqueKey().orElse(""),
        message.keys(),
        held.entry().heldAtMs(),
        held.entry().wakeAtMs(),
        held.entry().id().toString());
  }
}
