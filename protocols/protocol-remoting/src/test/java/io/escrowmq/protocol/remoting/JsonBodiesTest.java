package io.escrowmq.protocol.remoting;

import static io.escrowmq.protocol.remoting.wire.JsonWriter.object;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.protocol.remoting.request.RemotingRequest.QueueRef;
import io.escrowmq.protocol.remoting.routes.TopicRouteHandler;
import io.escrowmq.protocol.remoting.wire.JsonWriter;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.Routes.Route;
import io.escrowmq.spi.protocol.TopicConfig;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The exact text of JSON bodies. */
final class JsonBodiesTest {
  private static Route route(boolean ordered) {
    return new Route(
        new BrokerIdentity("c", "b", "r", new InetSocketAddress("10.0.0.1", 10_911)),
        new TopicConfig("t", 4, 8, 6, 0, ordered, Map.of()));
  }

  private static String text(Route route, boolean quotedKeys) {
    return JsonWriter.text(TopicRouteHandler.json(List.of(route), quotedKeys));
  }

  @Test
  void routeInBothKeyStyles() {
    String quoted =
        "{\"brokerDatas\":[{\"brokerAddrs\":{\"0\":\"10.0.0.1:10911\"},\"brokerName\":\"b\","
            + "\"cluster\":\"c\",\"enableActingMaster\":false}],\"filterServerTable\":{},"
            + "\"queueDatas\":[{\"brokerName\":\"b\",\"perm\":6,\"readQueueNums\":4,"
            + "\"topicSysFlag\":0,\"writeQueueNums\":8}]}";
    assertThat(text(route(false), true)).isEqualTo(quoted);
    assertThat(text(route(false), false)).isEqualTo(quoted.replace("{\"0\":", "{0:"));
  }

  @Test
  void orderedTopicsNameTheirQueues() {
    assertThat(text(route(true), true)).contains("\"orderTopicConf\":\"b:8\"");
  }

  @Test
  void lists() {
    assertThat(JsonWriter.text(object("consumerIdList", List.of("a", "b\""))))
        .isEqualTo("{\"consumerIdList\":[\"a\",\"b\\\"\"]}");
    assertThat(JsonWriter.text(object("none", List.of(), "left out", null, "empty", Map.of())))
        .isEqualTo("{\"none\":[],\"empty\":{}}");
  }

  @Test
  void objectsAsNames() {
    Object table =
        object(List.of(0, 1).stream(), it -> new QueueRef("t", "b", it).json(), it -> 7 + it);
    assertThat(JsonWriter.text(object("offsetTable", table)))
        .isEqualTo(
            "{\"offsetTable\":{{\"brokerName\":\"b\",\"queueId\":0,\"topic\":\"t\"}:7,"
                + "{\"brokerName\":\"b\",\"queueId\":1,\"topic\":\"t\"}:8}}");
  }
}
