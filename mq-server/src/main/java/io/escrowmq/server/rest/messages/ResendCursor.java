package io.escrowmq.server.rest.messages;

import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a request that changes or exports all dead letters. The request stops at the end
 * offsets that the queues had when it began, so messages that fail again in the meantime are not
 * resent twice.
 *
 * @param queue the index in the list of queues
 * @param offset the offset of the next dead letter in that queue
 * @param ends the offset after the last dead letter, for each queue
 * @param fromMs the earliest store time, fixed here because an age such as {@code 2h} means a later
 *     time in each request
 */
record ResendCursor(int queue, long offset, List<Long> ends, long fromMs) {

  private static final int NUMBERS_BEFORE_ENDS = 2;

  ResendCursor {
    ends = List.copyOf(ends);
  }

  /** Returns a request's cursor, or the cursor before the first dead letter if the text is null. */
  static ResendCursor of(
      @Nullable String text, OffsetServices offsets, List<QueueId> queues, TimeRange range) {
    List<Long> ends =
        queues.stream()
            .map(queue ->
                range.toMs() == Long.MAX_VALUE
                    ? offsets.bounds(queue).max()
                    : offsets.offsetAt(queue, range.toMs() + 1, false))
            .toList();
    return text == null
        ? new ResendCursor(0, 0, ends, range.fromMs())
        : parse(text, ends, range.fromMs());
  }

  /**
   * Parses the output of {@link #text()}. The request's own range applies too, because the text
   * omits a start of 0.
   */
  private static ResendCursor parse(String text, List<Long> ends, long fromMs) {
    List<Long> numbers = new ArrayList<>();
    try {
      for (String number : text.split("-", -1)) {
        numbers.add(Long.parseLong(number));
      }
    } catch (NumberFormatException _) {
      numbers.clear();
    }
    int length = NUMBERS_BEFORE_ENDS + ends.size();
    if (numbers.size() == length) {
      numbers.add(fromMs);
    }
    if (numbers.size() != length + 1 || numbers.getFirst() > ends.size()) {
      throw MessageRequestValidator.invalid("'cursor' was not issued by this API");
    }
    return new ResendCursor(
        Math.toIntExact(numbers.getFirst()),
        numbers.get(1),
        IntStream.range(0, ends.size())
            .mapToObj(it -> Math.min(ends.get(it), numbers.get(NUMBERS_BEFORE_ENDS + it)))
            .toList(),
        numbers.getLast());
  }

  /** Returns the cursor as text, for the next request. */
  String text() {
    StringBuilder text = new StringBuilder().append(queue).append('-').append(offset);
    ends.forEach(end -> text.append('-').append(end));
    return fromMs > 0 ? text + "-" + fromMs : text.toString();
  }

  ResendCursor at(long next) {
    return new ResendCursor(queue, next, ends, fromMs);
  }

  ResendCursor nextQueue() {
    return new ResendCursor(queue + 1, 0, ends, fromMs);
  }
}
