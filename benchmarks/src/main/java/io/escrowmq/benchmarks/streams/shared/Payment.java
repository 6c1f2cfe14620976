package io.escrowmq.benchmarks.streams.shared;

import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.json.JsonMapper;

/**
 * The input event, with the functions that all compared systems apply to it. Events are counted by
 * card.
 */
public record Payment(long id, String card, String shop, long cents, long atMs) {
  private static final ObjectReader READER = JsonMapper.shared().readerFor(Payment.class);
  private static final ObjectWriter WRITER = JsonMapper.shared().writerFor(Payment.class);

  /** The result of the stateless topology. */
  public record Fee(long id, String card, long cents) {
    private static final ObjectReader READER = JsonMapper.shared().readerFor(Fee.class);
    private static final ObjectWriter WRITER = JsonMapper.shared().writerFor(Fee.class);

    public static Fee parse(byte[] json) {
      return READER.readValue(json);
    }

    public byte[] json() {
      return WRITER.writeValueAsBytes(this);
    }
  }

  public static Payment parse(byte[] json) {
    return READER.readValue(json);
  }

  public byte[] json() {
    return WRITER.writeValueAsBytes(this);
  }

  /** The filter of the stateless topology. */
  public boolean costsFee() {
    return cents >= 1_000;
  }

  public Fee fee() {
    return new Fee(id, card, cents / 50);
  }
}
