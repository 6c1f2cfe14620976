package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The periods in which outboxes and links have stored delayed messages in a topic on one shard. The
 * history limits the watermark by store time, so its effect does not depend on when a stream reads
 * the messages.
 *
 * @param delays in ascending order of both their times
 */
public record DelayHistory(String topic, List<Delay> delays) {

  /** Beyond this number, delays are merged, so that a reader waits longer but never shorter. */
  public static final int MAX_DELAYS = 64;

  /** The messages that were stored before {@code untilMs} can be as old as {@code oldestMs}. */
  public record Delay(long oldestMs, long untilMs) {}

  public DelayHistory {
    delays = List.copyOf(delays);
  }

  /** Returns the delay that limits the watermark most at a store time. */
  public Optional<Delay> at(long storeMs) {
    int first = delays.size();
    while (first > 0 && delays.get(first - 1).untilMs() > storeMs) {
      first--;
    }
    return first == delays.size() ? Optional.empty() : Optional.of(delays.get(first));
  }

  /** Returns the history without the delays that end after a time. */
  public DelayHistory until(long timeMs) {
    return delays.isEmpty() || delays.getLast().untilMs() <= timeMs
        ? this
        : new DelayHistory(topic, delays.stream().filter(it -> it.untilMs() <= timeMs).toList());
  }

  /** Returns the history with a further delay, which is extended to the end of the last one. */
  public DelayHistory with(Delay added) {
    long untilMs = delays.stream().mapToLong(Delay::untilMs).reduce(added.untilMs(), Math::max);
    List<Delay> next = new ArrayList<>(delays);
    next.removeIf(it -> it.oldestMs() >= added.oldestMs());
    next.add(new Delay(added.oldestMs(), untilMs));
    if (next.size() > MAX_DELAYS) {
      int best = 0;
      for (int i = 1; i < next.size() - 1; i++) {
        best = mergeCost(next, i) < mergeCost(next, best) ? i : best;
      }
      Delay first = next.remove(best);
      next.set(best, new Delay(first.oldestMs(), next.get(best).untilMs()));
    }
    return new DelayHistory(topic, next);
  }

  /**
   * Returns the range of store times that a delay and the next one cover, relative to their age.
   * Recent delays thus stay exact, because most readers are near the end of the topic.
   */
  private static double mergeCost(List<Delay> delays, int first) {
    long fromMs = first == 0 ? delays.getFirst().oldestMs() : delays.get(first - 1).untilMs();
    long untilMs = delays.get(first + 1).untilMs();
    return (untilMs - fromMs) / (delays.getLast().untilMs() - untilMs + 1.0);
  }

  public void write(ByteWriter out) {
    out.text(topic).list(delays, (it, to) -> to.number(it.oldestMs()).number(it.untilMs()));
  }

  public static DelayHistory read(ByteReader in) {
    return new DelayHistory(in.text(), in.list(it -> new Delay(it.number(), it.number())));
  }
}
