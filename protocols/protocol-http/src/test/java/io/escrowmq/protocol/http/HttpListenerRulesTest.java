package io.escrowmq.protocol.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.ListenerPlace;
import io.escrowmq.spi.protocol.ServerPlan;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The defaults of the HTTP listener when no HTTP setting is given. */
final class HttpListenerRulesTest {

  private static Map<String, String> options(
      Map<String, String> http, Map<String, String> remoting, boolean several) {
    return new HttpListenerRules().options(ListenerPlace.FIRST, plan(http, remoting, several));
  }

  private static ServerPlan plan(
      Map<String, String> http, Map<String, String> remoting, boolean several) {
    return new ServerPlan(
        Map.of("http", http, "remoting", remoting),
        true,
        false,
        false,
        several,
        List.of("mq.bank.example"));
  }

  @Test
  void onlyAPortThatSomebodySetMustBeFree() {
    assertThat(options(Map.of(), Map.of(), false))
        .containsEntry("enabled", "if-port-is-free")
        .containsEntry("allowed-hosts", "mq.bank.example");
    assertThat(options(Map.of("port", "9000"), Map.of(), false))
        .containsEntry("port", "9000")
        .containsEntry("enabled", "true");
    assertThat(options(Map.of("enabled", "false"), Map.of(), false))
        .containsEntry("enabled", "false");
    assertThat(options(Map.of(), Map.of("port", "0"), false)).containsEntry("port", "0");
  }

  @Test
  void severalBrokersInOneServerNeedAPort() {
    assertThat(options(Map.of(), Map.of(), true)).containsEntry("enabled", "false");
    assertThat(new HttpListenerRules().notice(plan(Map.of(), Map.of(), true)))
        .hasValueSatisfying(text -> assertThat(text).contains("escrowmq.http.port"));
    assertThat(options(Map.of("port", "9000"), Map.of(), true)).containsEntry("enabled", "true");
  }

  @Test
  void itHasTheCertificateOfTheOtherListeners() {
    Map<String, String> remoting = Map.of("tls-certificate", "c.pem", "tls-key", "k.pem");
    assertThat(options(Map.of(), remoting, false))
        .containsEntry("tls-certificate", "c.pem")
        .containsEntry("tls-key", "k.pem");
    assertThat(options(Map.of("tls-certificate", "own.pem"), remoting, false))
        .containsEntry("tls-certificate", "own.pem")
        .doesNotContainKey("tls-key");
  }
}
