package io.escrowmq.clienttests.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.codec.ByteWriter;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.rocketmq.remoting.netty.NettyClientConfig;
import org.apache.rocketmq.remoting.netty.NettyRemotingClient;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.openqa.selenium.By;

/**
 * An operator reconciles a sender's restore. The test is the relay; see {@code
 * docs/internals/formats/outbox.md}.
 */
@ExtendWith(SharedBrowserResolver.class)
final class RecoveryIT {

  private static final int PULL = 11;
  private static final int NOTHING_NEW = 19;
  private static final int NONE_MATCHED = 20;
  private static final int EXCHANGE_CHECKPOINT = 30_130;
  private static final int CLAIM = 30_040;
  private static final int APPEND = 30_041;
  private static final int REPORT = 30_042;
  private static final int RECONCILE = 30_120;
  private static final int SENDER_LOSS = 2;
  private static final int MESSAGES = 60;
  private static final String SOURCE = "before-restore";
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final NettyRemotingClient relay = new NettyRemotingClient(new NettyClientConfig());
  private String broker = "";

  @Test
  void followsTheFindingExportsTheMessagesAndClosesTheEvent(Browser browser) throws Exception {
    try (ServerProcess server =
        ServerProcess.start(
            ServerProcess.newFolder("recovery"), "--escrowmq.topics.auto-create=true")) {
      broker = server.remoting();
      relay.start();
      sendAndRestore();
      browser.at(server.http() + "/console/");
      browser.open("overview");
      await()
          .atMost(TIMEOUT)
          .until(() ->
              browser.text().contains("The database of the sender payments went back in time"));
      browser.screenshot("recovery-finding");
      browser.click(By.cssSelector(".findings a[href*='recovery/']"));
      browser.sees(
          "Needs attention",
          "Unrepaired periods (1)",
          "Messages to reconcile (60)",
          "<b>transfer-0</b>");
      browser.screenshot("recovery");
      browser.click(By.cssSelector(".more button"));
      browser.sees("transfer-59");

      Path export = Path.of("target", "downloads", browser.page().replace('/', '-') + ".csv");
      Files.deleteIfExists(export);
      browser.click("Export as CSV");
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> assertThat(export).content(UTF_8).hasLineCount(MESSAGES + 1));

      holdAndDiscard(browser);

      browser.click("Close the event");
      browser.enter("reason", "booked again");
      browser.sees("Event closed", "“booked again”");
      browser.click("%032X".formatted(1));
      browser.sees("cents");
      browser.open("recovery");
      browser.sees("Noticed", "Closed");
    } finally {
      relay.shutdown();
    }
  }

  /** A group with checkpoints reads the lost messages. */
  private void holdAndDiscard(Browser browser) throws Exception {
    Map<String, String> group =
        Map.of("consumerGroup", "credits", "topic", "transfers", "queueId", "0");
    call(
        EXCHANGE_CHECKPOINT,
        SOURCE,
        with(group, Map.of("action", "POLL", "member", "one")),
        new ByteWriter());
    for (long offset = 0; offset <= MESSAGES; ) {
      offset = pull(group, offset);
    }

    browser.sees("Quarantined messages (60)", "The quarantined messages have no debit");
    browser.screenshot("recovery-held");
    browser.click("Discard");
    browser.sees("This applies to 60 messages");
    browser.screenshot("recovery-discard");
    browser.enter("reason", "no debits");
    browser.sees("60 messages discarded", "Close the event");
  }

  /** Returns the next offset of a pull that receives nothing. */
  private long pull(Map<String, String> group, long offset) throws Exception {
    RemotingCommand pull = RemotingCommand.createRequestCommand(PULL, null);
    group.forEach(pull::addExtField);
    pull.addExtField("queueOffset", Long.toString(offset));
    pull.addExtField("maxMsgNums", "32");
    pull.addExtField("sysFlag", "4");
    pull.addExtField("subscription", "*");
    List.of("commitOffset", "suspendTimeoutMillis", "subVersion")
        .forEach(it -> pull.addExtField(it, "0"));
    RemotingCommand response = relay.invokeSync(broker, pull, TIMEOUT.toMillis());
    assertThat(response.getCode()).as(response.getRemark()).isIn(NOTHING_NEW, NONE_MATCHED);
    return Long.parseLong(response.getExtFields().get("nextBeginOffset"));
  }

  private static Map<String, String> with(Map<String, String> fields, Map<String, String> more) {
    Map<String, String> all = new HashMap<>(fields);
    all.putAll(more);
    return all;
  }

  /** The first batch is not kept, so the broker knows only its period. */
  private void sendAndRestore() throws Exception {
    long backupMs = System.currentTimeMillis() - 30_000;
    append(1);
    reconcile(SOURCE, new ByteWriter().int8(0));
    append(MESSAGES);
    call(
        REPORT,
        SOURCE,
        Map.of(
            "description", "payments", "waitingRows", "0", "oldestAgeMs", "0", "rejectedRows", "0"),
        new ByteWriter().int16(0));
    reconcile(
        "after-restore",
        new ByteWriter()
            .int8(1)
            .int8(SENDER_LOSS)
            .text16(SOURCE)
            .int64(0)
            .int64(backupMs)
            .int64(backupMs)
            .int64(0));
  }

  private void append(int messages) throws Exception {
    ByteWriter batch = new ByteWriter().bytes32(new byte[] {1}).int32(messages);
    for (int i = 0; i < messages; i++) {
      batch
          .bytes32("transfers".getBytes(UTF_8))
          .int32(0)
          .int64(1)
          .bytes32(
              "UNIQ_KEY\u0001%032X\u0002KEYS\u0001<b>transfer-%d</b>\u0002"
                  .formatted(i, i)
                  .getBytes(UTF_8))
          .bytes32("{\"cents\":5}".getBytes(UTF_8));
    }
    assertThat(call(APPEND, SOURCE, Map.of("sequence", claim(SOURCE)), batch))
        .containsEntry("result", "STORED");
  }

  private void reconcile(String source, ByteWriter losses) throws Exception {
    call(
        RECONCILE,
        source,
        Map.of(),
        new ByteWriter()
            .int64(Long.parseLong(claim(source)))
            .text16(SOURCE)
            .int64(Duration.ofDays(1).toMillis())
            .int16(0)
            .raw(losses.toArray()));
  }

  private String claim(String source) throws Exception {
    return call(CLAIM, source, Map.of(), new ByteWriter()).get("sequence");
  }

  private Map<String, String> call(
      int code, String source, Map<String, String> fields, ByteWriter body) throws Exception {
    RemotingCommand request = RemotingCommand.createRequestCommand(code, null);
    Map.of("source", source, "epoch", "1", "holder", "relay").forEach(request::addExtField);
    fields.forEach(request::addExtField);
    request.setBody(body.toArray());
    RemotingCommand response = relay.invokeSync(broker, request, TIMEOUT.toMillis());
    assertThat(response.getCode()).as(response.getRemark()).isZero();
    return response.getExtFields();
  }
}
