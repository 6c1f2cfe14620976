package io.escrowmq.protocol.grpc.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.ListenerPlace;
import io.escrowmq.spi.protocol.ServerPlan;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The defaults of the gRPC listener when no gRPC setting is given, as after an upgrade. */
final class GrpcListenerRulesTest {

  private static final Map<String, String> NOTHING = Map.of();

  private final GrpcListenerRules listeners = new GrpcListenerRules();

  private Map<String, String> first(ServerPlan plan) {
    return listeners.options(ListenerPlace.FIRST, plan);
  }

  private static ServerPlan plan(Map<String, String> grpc, Map<String, String> remoting) {
    return plan(grpc, remoting, true, false);
  }

  private static ServerPlan plan(
      Map<String, String> grpc, Map<String, String> remoting, boolean local, boolean several) {
    return new ServerPlan(
        Map.of("grpc", grpc, "remoting", remoting), local, false, false, several, List.of());
  }

  @Test
  void onlyAPortThatSomebodySetMustBeFree() {
    assertThat(first(plan(NOTHING, NOTHING)))
        .containsEntry("enabled", "if-port-is-free")
        .doesNotContainKey("port");
    assertThat(first(plan(Map.of("port", "8081"), NOTHING)))
        .containsEntry("enabled", "true")
        .containsEntry("port", "8081");
    assertThat(first(plan(NOTHING, Map.of("port", "0")))).containsEntry("port", "0");
    assertThat(first(plan(Map.of("enabled", "false"), NOTHING))).containsEntry("enabled", "false");
  }

  @Test
  void severalBrokersInOneServerNeedAPort() {
    ServerPlan without = plan(NOTHING, NOTHING, true, true);
    assertThat(first(without)).containsEntry("enabled", "false");
    assertThat(listeners.notice(without)).isPresent();
    ServerPlan with = plan(Map.of("port", "9000"), NOTHING, true, true);
    assertThat(listeners.notice(with)).isEmpty();
    assertThat(first(with)).containsEntry("port", "9000");
    assertThat(listeners.options(new ListenerPlace(2, 1, false), with))
        .containsEntry("port", "9002");
    assertThat(listeners.options(new ListenerPlace(2, 1, true), with)).containsEntry("port", "0");
  }

  @Test
  void itIsAsSafeAsTheOtherListeners() {
    assertThat(first(plan(NOTHING, NOTHING))).containsEntry("tls", "permissive");
    ServerPlan open = plan(NOTHING, NOTHING, false, false);
    assertThat(first(open)).containsEntry("tls", "permissive");
    assertThat(listeners.danger(open)).hasValueSatisfying(why -> assertThat(why).contains("gRPC"));
    ServerPlan safe = plan(NOTHING, Map.of("tls", "enforced"), false, false);
    assertThat(first(safe)).containsEntry("tls", "enforced");
    assertThat(listeners.danger(safe)).isEmpty();
  }

  @Test
  void itShowsTheOthersCertificateUnlessItHasItsOwn() {
    Map<String, String> theirs = Map.of("tls-certificate", "c.pem", "tls-key", "k.pem");
    assertThat(first(plan(NOTHING, theirs))).containsAllEntriesOf(theirs);
    assertThat(first(plan(Map.of("tls-key", "own.pem"), theirs)))
        .containsEntry("tls-key", "own.pem")
        .doesNotContainKey("tls-certificate");
  }
}
