package io.escrowmq.spring.internal.half;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Transaction;
import io.escrowmq.light.internal.ClientClock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.HashSet;
import org.junit.jupiter.api.Test;

class EarlyHoldTest {

  @Test
  void anOutageDuringTheSendDoesNotFailALongTransaction() throws IOException {
    try (Socket notListening = new Socket()) {
      notListening.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      try (EscrowClient client =
          EscrowClient.at("127.0.0.1:" + notListening.getLocalPort()).start()) {
        Transaction transaction =
            client
                .transactions("bank", key -> Outcome.UNKNOWN)
                .timeout(Duration.ofMillis(100))
                .begin("payment");
        long startMs = System.currentTimeMillis();
        EarlyHold hold =
            EarlyHold.start(
                transaction, Outgoing.to("transfers", "1"), new HashSet<>(), ClientClock.SYSTEM);

        assertThatThrownBy(() -> hold.claim(startMs)).isInstanceOf(ClientException.class);
        assertThat(hold.claim(startMs + Duration.ofHours(1).toMillis())).isEmpty();
      }
    }
  }
}
