package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.codec.ByteWriter;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;

/**
 * The batches of a relay that keeps them, and its change of the source; see {@code
 * docs/internals/formats/outbox.md}.
 */
record StoredOutboxBatches(ServerClients clients) implements StoredFeature {

  private static final int CLAIM = 30_040;
  private static final int APPEND = 30_041;
  private static final int RECONCILE = 30_120;
  private static final int SENDER_LOSS = 2;
  private static final String ORIGIN = "payroll";
  private static final String SUCCESSOR = "payroll-restored";

  @Override
  public String name() {
    return "outbox-batches";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    reconcile(ORIGIN, new ByteWriter().int16(0).int8(0));
    append(1);
    append(claim(ORIGIN));
    reconcile(
        SUCCESSOR,
        new ByteWriter()
            .int16(0)
            .int8(1)
            .int8(SENDER_LOSS)
            .text16(ORIGIN)
            .int64(3)
            .int64(0)
            .int64(0)
            .int64(0));
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    ByteWriter batches = new ByteWriter().int16(4);
    for (int sequence = 1; sequence <= 4; sequence++) {
      batches.text16(ORIGIN).int64(sequence).int64(0);
    }
    assertThat(reconcile(SUCCESSOR, batches.int8(0)))
        .as(
            "only the batch rows, which expire after 30 days, show that a claim has used the sequence 2")
        .isIn("0101", "0001");
  }

  private long claim(String source) throws Exception {
    return Long.parseLong(clients.call(CLAIM, fields(source, 0)).getExtFields().get("sequence"));
  }

  private void append(long sequence) throws Exception {
    byte[] batch = new ByteWriter().bytes32(new byte[] {1}).int32(0).toArray();
    assertThat(clients.call(APPEND, fields(ORIGIN, sequence), batch).getExtFields())
        .containsEntry("result", "STORED");
  }

  private String reconcile(String source, ByteWriter lists) throws Exception {
    ByteWriter body =
        new ByteWriter()
            .int64(claim(source))
            .text16(ORIGIN)
            .int64(Duration.ofDays(30).toMillis())
            .raw(lists.toArray());
    Map<String, String> response =
        clients.call(RECONCILE, fields(source, 0), body.toArray()).getExtFields();
    assertThat(response).containsEntry("result", "COMPARED");
    return response.getOrDefault("lost", "");
  }

  private static Map<String, String> fields(String source, long sequence) {
    return Map.of(
        "source", source, "epoch", "1", "holder", "relay", "sequence", Long.toString(sequence));
  }
}
