package io.escrowmq.broker.retention;

import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures the size of a range of a queue by reading its messages, because engines do not track the
 * sizes of queues. The {@link SizeSpan}s of earlier measurements are reused. Blocks; stateless.
 */
final class QueueSizeMeter {

  private static final long MIN_SPAN_BYTES = 256 * 1024;

  /** A queue has about this many spans, and at most twice as many. */
  private static final int TARGET_SPANS = 1024;

  private final MessageLog log;

  QueueSizeMeter(MessageLog log) {
    this.log = log;
  }

  /**
   * Returns the spans of a range. Reuses the {@code known} spans that lie entirely within the
   * range, and reads only the remaining messages.
   */
  List<SizeSpan> measure(QueueId queue, QueueBounds range, List<SizeSpan> known) {
    List<SizeSpan> kept = within(range, known);
    List<SizeSpan> spans = new ArrayList<>();
    if (!kept.isEmpty()) {
      readInto(spans, queue, range.min(), kept.getFirst().from());
      if (!spans.isEmpty() && spans.getLast().to() != kept.getFirst().from()) {
        // The engine deleted the beginning of the range while it was read.
        spans.clear();
      }
      spans.addAll(kept);
    }
    readInto(spans, queue, kept.isEmpty() ? range.min() : kept.getLast().to(), range.max());
    return merged(spans);
  }

  /**
   * Like {@link #measure}, but extrapolates from a bounded number of samples of the unknown parts.
   *
   * @param samples the number of samples, each of about 256 KB
   */
  Estimate estimate(QueueId queue, QueueBounds range, List<SizeSpan> known, int samples) {
    List<SizeSpan> kept = within(range, known);
    List<SizeSpan> spans = new ArrayList<>();
    boolean exact = true;
    if (!kept.isEmpty()) {
      exact = sampleInto(spans, queue, new QueueBounds(range.min(), kept.getFirst().from()), 1);
      spans.addAll(kept);
    }
    long from = kept.isEmpty() ? range.min() : kept.getLast().to();
    exact &= sampleInto(spans, queue, new QueueBounds(from, range.max()), samples);
    return new Estimate(spans, exact);
  }

  /** The estimated sizes of a range. {@code exact} is true if the samples covered all messages. */
  record Estimate(List<SizeSpan> spans, boolean exact) {}

  private boolean sampleInto(List<SizeSpan> spans, QueueId queue, QueueBounds range, int samples) {
    boolean exact = true;
    long step = Math.ceilDiv(range.size(), samples);
    for (long from = range.min(); from < range.max(); from += step) {
      long to = Math.min(range.max(), from + step);
      SizeCursor cursor = new SizeCursor(log, queue, from, to);
      if (cursor.hasNext()) {
        SizeSpan sample = nextSpan(cursor, MIN_SPAN_BYTES);
        exact &= sample.to() == to;
        spans.add(sample.to() == to ? sample : extrapolated(queue, sample, to));
      }
    }
    return exact;
  }

  private SizeSpan extrapolated(QueueId queue, SizeSpan sample, long to) {
    SizeCursor last = new SizeCursor(log, queue, to - 1, to);
    double factor = (double) (to - sample.from()) / (sample.to() - sample.from());
    return new SizeSpan(
        sample.from(),
        to,
        (last.hasNext() ? last.next() : sample).lastTimeMs(),
        (long) (sample.bytes() * factor));
  }

  private void readInto(List<SizeSpan> spans, QueueId queue, long from, long to) {
    SizeCursor cursor = new SizeCursor(log, queue, from, to);
    long bytes = SizeSpan.bytesOf(spans);
    while (cursor.hasNext()) {
      spans.add(nextSpan(cursor, spanBytes(bytes)));
      bytes += spans.getLast().bytes();
    }
  }

  private static SizeSpan nextSpan(SizeCursor cursor, long targetBytes) {
    SizeSpan span = cursor.next();
    while (span.bytes() < targetBytes && cursor.hasNext()) {
      span = span.followedBy(cursor.next());
    }
    return span;
  }

  private static List<SizeSpan> within(QueueBounds range, List<SizeSpan> spans) {
    return spans.stream().filter(it -> it.from() >= range.min() && it.to() <= range.max()).toList();
  }

  private static List<SizeSpan> merged(List<SizeSpan> spans) {
    long maxBytes = spanBytes(SizeSpan.bytesOf(spans));
    List<SizeSpan> merged = new ArrayList<>();
    for (SizeSpan span : spans) {
      boolean fits = !merged.isEmpty() && merged.getLast().bytes() + span.bytes() <= maxBytes;
      merged.add(fits ? merged.removeLast().followedBy(span) : span);
    }
    return merged;
  }

  private static long spanBytes(long queueBytes) {
    return Math.max(MIN_SPAN_BYTES, queueBytes / TARGET_SPANS);
  }
}
