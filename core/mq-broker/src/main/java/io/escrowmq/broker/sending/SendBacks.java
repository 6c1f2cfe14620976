package io.escrowmq.broker.sending;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * What groups gave back lately. A message may have reached two members, and both give it back: with
 * an attempt for each, a message that always fails would double every time. So the first one
 * counts, and the other gets its answer. Thread-safe; never blocks.
 */
public final class SendBacks {

  /** About 150 bytes each. */
  public static final int MOST = 50_000;

  /** Clients take a message for failed after 15 minutes by themselves. */
  public static final Duration REMEMBERED = Duration.ofMinutes(15);

  private record Message(String group, long position) {}

  private record Given(CompletableFuture<Void> answer, long atNanos) {}

  private final TimeSource time;
  private final Map<Message, Given> given = new LinkedHashMap<>();

  public SendBacks(TimeSource time) {
    this.time = time;
  }

  /** Gives the message back, unless that is done or under way; one that fails counts as none. */
  public CompletionStage<Void> once(
      String group, long position, Supplier<CompletionStage<Void>> giveBack) {
    Message message = new Message(group, position);
    Given mine = new Given(new CompletableFuture<>(), time.nanos());
    synchronized (given) {
      forgetOld(mine.atNanos());
      Given first = given.putIfAbsent(message, mine);
      if (first != null) {
        return first.answer();
      }
    }
    CompletionStage<Void> begun;
    try {
      begun = giveBack.get();
    } catch (RuntimeException e) {
      begun = CompletableFuture.failedFuture(e);
    }
    begun.whenComplete((_, failure) -> {
      if (failure == null) {
        mine.answer().complete(null);
      } else {
        synchronized (given) {
          given.remove(message, mine);
        }
        mine.answer().completeExceptionally(failure);
      }
    });
    return mine.answer();
  }

  /** The group was moved: it gets messages again, and may give them back again. */
  public void forget(String group) {
    synchronized (given) {
      given.keySet().removeIf(message -> message.group().equals(group));
    }
  }

  private void forgetOld(long nowNanos) {
    Iterator<Given> oldest = given.values().iterator();
    while (oldest.hasNext()) {
      boolean old = nowNanos - oldest.next().atNanos() > REMEMBERED.toNanos();
      if (!old && given.size() < MOST) {
        return;
      }
      oldest.remove();
    }
  }
}
