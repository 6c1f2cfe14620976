package io.escrowmq.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.codec.ByteWriter;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;

/**
 * An operator's resend that the relay has not confirmed; see {@code
 * docs/internals/formats/outbox.md}.
 */
record StoredOutboxResend(ServerClients clients) implements StoredFeature {

  private static final int CLAIM = 30_040;
  private static final int REPORT = 30_042;
  private static final Map<String, String> LEASE =
      Map.of("source", "refunds", "epoch", "1", "holder", "relay");

  @Override
  public String name() {
    return "outbox-resends";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    clients.call(CLAIM, LEASE);
    report();
    clients.ask("POST", "/api/v1/outboxes/refunds/resend", "{\"messageIds\":[\"A1\"]}");
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    clients.call(CLAIM, LEASE);
    assertThat(report().getBody()).asString(UTF_8).isEqualToIgnoringNewLines("A1");
  }

  private RemotingCommand report() throws Exception {
    Map<String, String> fields = new HashMap<>(LEASE);
    fields.putAll(Map.of("waitingRows", "0", "oldestAgeMs", "0", "rejectedRows", "1"));
    ByteWriter rows =
        new ByteWriter()
            .int16(1)
            .text16("A1")
            .text16("relayed")
            .text16("")
            .text16("")
            .int64(1)
            .text16("too large");
    return clients.call(REPORT, fields, rows.toArray());
  }
}
