package io.escrowmq.server.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.settings.BindPolicy.HttpListener;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class BindPolicyTest {

  @Test
  void loopbackNeedsNothing() {
    assertThat(BindPolicy.check(settings(Map.of()), api("127.0.0.1", false))).isEmpty();
    assertThat(
            BindPolicy.check(settings(Map.of("escrowmq.bind-address", "::1")), api("::1", false)))
        .isEmpty();
  }

  @Test
  void anotherAddressIsRefusedWithTheRemedy() {
    EscrowSettings open = settings(Map.of("escrowmq.bind-address", "192.0.2.1"));
    assertThatThrownBy(() -> BindPolicy.check(open, api("192.0.2.1", false)))
        .isInstanceOfSatisfying(
            NodeStartException.class,
            e -> {
              assertThat(e.where()).isEqualTo("escrowmq.bind-address=192.0.2.1");
              assertThat(e.remedy()).contains("escrowmq.allow-insecure-bind=true");
            });
  }

  @Test
  void theRestApiAloneIsRefusedToo() {
    assertThatThrownBy(() -> BindPolicy.check(settings(Map.of()), api("0.0.0.0", false)))
        .hasMessageContaining("server.address=0.0.0.0");
  }

  @Test
  void theOverrideWarns() {
    EscrowSettings open =
        settings(
            Map.of("escrowmq.bind-address", "192.0.2.1", "escrowmq.allow-insecure-bind", "true"));
    assertThat(BindPolicy.check(open, api("192.0.2.1", false)).orElseThrow())
        .startsWith("INSECURE");
  }

  @Test
  void usersAndTlsTogetherAreEnough() {
    Map<String, String> values = new HashMap<>();
    values.put("escrowmq.bind-address", "192.0.2.1");
    values.put("escrowmq.security.enabled", "true");
    values.put("escrowmq.remoting.tls", "enforced");
    assertThat(BindPolicy.check(settings(values), api("127.0.0.1", false))).isEmpty();
    assertThat(BindPolicy.check(settings(values), api("192.0.2.1", true))).isEmpty();
    refused(values, "192.0.2.1", "the REST API has no TLS");
    values.put("escrowmq.remoting.tls", "permissive");
    refused(values, "127.0.0.1", "clients may connect without TLS");
    values.put("escrowmq.remoting.tls", "enforced");
    values.put("escrowmq.security.enabled", "false");
    refused(values, "127.0.0.1", "clients are not authenticated");
  }

  private static void refused(Map<String, String> values, String httpAddress, String why) {
    assertThatThrownBy(() -> BindPolicy.check(settings(values), api(httpAddress, false)))
        .isInstanceOfSatisfying(NodeStartException.class, e -> assertThat(e.why()).contains(why));
  }

  @Test
  void aWildcardCannotBeAdvertised() {
    EscrowSettings open =
        settings(
            Map.of("escrowmq.bind-address", "0.0.0.0", "escrowmq.allow-insecure-bind", "true"));
    assertThatThrownBy(() -> BindPolicy.check(open, api("0.0.0.0", false)))
        .isInstanceOfSatisfying(
            NodeStartException.class,
            e -> assertThat(e.remedy()).contains("escrowmq.advertised-address"));
  }

  @Test
  void topicsAreCreatedBySendingOnLoopbackOnly() {
    assertThat(NodeSettingsFactory.from(settings(Map.of())).broker().topics().autoCreate())
        .isTrue();
    assertThat(
            NodeSettingsFactory.from(settings(Map.of("escrowmq.bind-address", "192.0.2.1")))
                .broker()
                .topics()
                .autoCreate())
        .isFalse();
  }

  @Test
  void aPortOfItsOwnForMetricsIsJudgedToo() {
    HttpListener api = new HttpListener("server.address", "127.0.0.1", false);
    HttpListener open = new HttpListener("management.server.address", "192.0.2.1", false);
    Map<String, String> values = new HashMap<>();
    assertThatThrownBy(() -> BindPolicy.check(settings(values), List.of(api, open)))
        .isInstanceOfSatisfying(
            NodeStartException.class,
            e -> {
              assertThat(e.where()).isEqualTo("management.server.address=192.0.2.1");
              assertThat(e.why())
                  .contains("not authenticated", "health and metrics port has no TLS");
            });
    values.put("escrowmq.security.enabled", "true");
    HttpListener safe = new HttpListener(open.setting(), open.address(), true);
    assertThat(BindPolicy.check(settings(values), List.of(api, safe))).isEmpty();
  }

  @Test
  void signaturesWithoutTlsAreNoProtectionAndTheStartSaysSo() {
    Map<String, String> values = new HashMap<>();
    values.put("escrowmq.bind-address", "192.0.2.1");
    values.put("escrowmq.security.enabled", "true");
    values.put("escrowmq.allow-insecure-bind", "true");
    assertThat(BindPolicy.check(settings(values), api("127.0.0.1", false)).orElseThrow())
        .startsWith("INSECURE")
        .contains("also as requests of another type", "escrowmq.remoting.tls=enforced");
  }

  private static List<HttpListener> api(String address, boolean tls) {
    return List.of(new HttpListener("server.address", address, tls));
  }

  private static EscrowSettings settings(Map<String, String> values) {
    return CommandSettingsBinder.bind(values);
  }
}
