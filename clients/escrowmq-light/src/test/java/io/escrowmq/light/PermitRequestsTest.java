package io.escrowmq.light;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.ScriptedServer.ReceivedRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The broker that a subscription with a rate asks for permits. */
@Timeout(60)
final class PermitRequestsTest {
  private final BlockingQueue<String> begun = new LinkedBlockingQueue<>();
  private ScriptedServer first;
  private ScriptedServer second;
  private EscrowClient client;

  @BeforeEach
  void deliverAMessageFromTheSecondBroker() throws Exception {
    first = new ScriptedServer();
    second = new ScriptedServer();
    second.routesTo(Map.of("a", first, "b", second));
    client = EscrowClient.at(second.address()).clock(new ManualClock()).start();
    client.listen(
        Listening.to("orders", "billing").unordered().rate(5, Duration.ofSeconds(1)),
        message -> begun.add(message.text()));
    ReceivedRequest pop = next(second, ProtocolCodes.POP);
    assertThat(pop.field("maxMsgNums")).as("the calls of a second").isEqualTo("4");
    String lease = "popTime,1000,reviveQid,1,invisibleTime,60000,startOffsetInfo,0 0 5,restNum,0";
    pop.answer(ProtocolCodes.SUCCESS, ScriptedServer.message(5, "a"), lease.split(",", -1));
  }

  @AfterEach
  void close() throws IOException {
    Thread.currentThread().interrupt(); // requests that the script has left unanswered
    client.close();
    Thread.interrupted();
    first.close();
    second.close();
  }

  private static ReceivedRequest next(ScriptedServer broker, int code) throws InterruptedException {
    ReceivedRequest request = broker.next();
    return request.frame().code() == code ? request : next(broker, code);
  }

  @Test
  void theNextBrokerByNameReplacesOneThatHasStopped() throws Exception {
    ReceivedRequest request = next(first, ProtocolCodes.REQUEST_PERMITS);
    assertThat(request.frame().fields())
        .containsEntry("topic", "orders")
        .containsEntry("intervalNanos", "210000000");
    first.close();
    ReceivedRequest repeated = next(second, ProtocolCodes.REQUEST_PERMITS);
    assertThat(begun).isEmpty();
    repeated.answer(
        ProtocolCodes.SUCCESS, "calls", "1", "delayNanos", "0", "intervalNanos", "210000000");
    assertThat(begun.take()).isEqualTo("a");
  }

  @Test
  void aBrokerWithoutPermitsStopsNoCall() throws Exception {
    next(first, ProtocolCodes.REQUEST_PERMITS).answer(ProtocolCodes.NOT_SUPPORTED);
    assertThat(begun.take()).isEqualTo("a");
  }
}
