package io.escrowmq.protocol.remoting;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.protocol.remoting.WireClient.Received;
import io.escrowmq.protocol.remoting.wire.HeaderEncoding;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolServer;
import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Official clients stay with one name server until its connection closes, whatever its responses
 * are.
 */
final class CutOffNameServerTest {

  private final FakeBroker broker = new FakeBroker();
  private final LonelyRoutes routes = new LonelyRoutes();
  private final ProtocolServer server =
      new RemotingProtocolProvider()
          .start(
              new ProtocolSettings(
                  "127.0.0.1", "127.0.0.1", Map.of("name-server-port", "0", "port", "0")),
              new ProtocolContext(broker, routes, TimeSource.system(), broker::advertise));

  @AfterEach
  void close() {
    server.close();
  }

  @Test
  void itAnswersAndSendsTheClientToAnotherOne() throws IOException {
    try (WireClient client =
        WireClient.connect(server.endpoints().get("remoting"), HeaderEncoding.JSON)) {
      assertThat(ask(client).code()).isEqualTo(ResponseCodes.SUCCESS);
      routes.cutOff = true;
      Received last = ask(client);
      assertThat(last.code()).isEqualTo(ResponseCodes.SUCCESS);
      assertThat(last.body()).isNotEmpty();
      assertThat(client.closedByServer()).isTrue();
    }
  }

  private static Received ask(WireClient client) throws IOException {
    return client.call(RequestCodes.GET_ROUTEINFO_BY_TOPIC, Map.of("topic", "orders"));
  }

  private final class LonelyRoutes implements Routes {

    private volatile boolean cutOff;

    @Override
    public boolean isCutOff() {
      return cutOff;
    }

    @Override
    public List<Route> of(String topic) {
      return List.of(new Route(broker.identity(), TopicConfig.of(topic, 1)));
    }

    @Override
    public List<BrokerIdentity> brokers() {
      return List.of(broker.identity());
    }

    @Override
    public List<TopicConfig> topics() {
      return List.of();
    }

    @Override
    public int sending(String brokerName, boolean allowed) {
      return 0;
    }
  }
}
