package io.escrowmq.protocol.remoting.request;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.spi.protocol.ProgressReport;
import io.escrowmq.spi.protocol.ProgressReport.Entry;
import io.escrowmq.spi.protocol.ProgressReport.Outcome;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Decodes the body of a progress report ({@code docs/internals/formats/key-order.md}). Stateless.
 */
public final class ReportEntryDecoder {

  private static final List<Outcome> OUTCOMES = List.of(Outcome.values());

  private ReportEntryDecoder() {}

  /**
   * @throws ProtocolException if the body is malformed
   */
  public static List<Entry> decode(ByteBuffer body) {
    ByteReader in = new ByteReader(body);
    List<Entry> entries = new ArrayList<>();
    try {
      while (in.hasMore()) {
        int outcome = in.uint8();
        long offset = in.int64();
        if (outcome >= OUTCOMES.size()
            || offset < 0
            || entries.size() == ProgressReport.MAX_ENTRIES) {
          throw in.malformed("entry " + entries.size() + " is invalid, or exceeds the limit");
        }
        long delayMs = in.int64();
        entries.add(
            new Entry(
                OUTCOMES.get(outcome),
                offset,
                text(in),
                delayMs,
                new ConsumerFailure(text(in), text(in))));
      }
    } catch (IllegalArgumentException e) {
      throw new ProtocolException(
          ProtocolException.Fault.BAD_BODY, "progress report refused: " + e.getMessage(), e);
    }
    return entries;
  }

  private static String text(ByteReader in) {
    return new String(in.bytes32(), UTF_8);
  }
}
