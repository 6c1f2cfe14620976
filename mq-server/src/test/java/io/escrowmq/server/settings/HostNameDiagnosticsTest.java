package io.escrowmq.server.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.files.SettingsProblems;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/** Host names that resolve to another address on this machine than on other machines. */
final class HostNameDiagnosticsTest {

  private static final Map<String, Object> CLUSTER =
      Map.of(
          "escrowmq.storage.type", "raft",
          "escrowmq.storage.raft.members", "a.bank:9870,b.bank:9870,c.bank:9870",
          "escrowmq.cluster.shards", "3",
          "escrowmq.bind-address", "0.0.0.0",
          "escrowmq.advertised-address", "a.bank");

  private final Map<String, String> names =
      new HashMap<>(Map.of("a.bank", "10.0.0.5", "b.bank", "10.0.0.6", "c.bank", "10.0.0.7"));

  @Test
  void nothingIsWrong() {
    assertThat(troubles(CLUSTER)).isEmpty();
    assertThat(troubles(Map.of())).isEmpty();
  }

  @Test
  void theOwnNameIsALoopbackAddressInEtcHosts() {
    names.put("a.bank", "127.0.1.1");
    assertThat(troubles(CLUSTER))
        .singleElement()
        .asString()
        .contains("advertised-address=a.bank", "127.0.1.1", "In /etc/hosts, map 10.0.0.5");
    assertThat(troubles(Map.of("escrowmq.bind-address", "a.bank")))
        .first()
        .asString()
        .contains("bind-address=a.bank", "clients on other machines", "bind-address=0.0.0.0");
  }

  @Test
  void aNameOfAnotherMachineAndOneWithoutAnAddress() {
    names.put("a.bank", "10.0.0.9");
    assertThat(troubles(CLUSTER))
        .singleElement()
        .asString()
        .contains("not an address of this machine");
    names.remove("a.bank");
    assertThat(troubles(CLUSTER))
        .first()
        .asString()
        .contains("a.bank cannot be resolved on this machine");
  }

  @Test
  void twoMembersAreOne() {
    names.put("c.bank", "10.0.0.6");
    assertThat(troubles(CLUSTER))
        .singleElement()
        .asString()
        .contains("b.bank:9870 and c.bank:9870 both resolve to 10.0.0.6:9870");
  }

  @Test
  void clientsElsewhereAreToldLoopback() {
    Map<String, Object> local = new HashMap<>(CLUSTER);
    local.put("escrowmq.advertised-address", "127.0.0.1");
    assertThat(troubles(local))
        .singleElement()
        .asString()
        .contains("advertised-address=127.0.0.1", "connect to their own machine");
  }

  private List<String> troubles(Map<String, Object> settings) {
    StandardEnvironment environment = new StandardEnvironment();
    environment.getPropertySources().addFirst(new MapPropertySource("test", settings));
    HostNameDiagnostics machine =
        new HostNameDiagnostics(this::find, List.of(InetAddress.ofLiteral("10.0.0.5")));
    return machine.findProblems(SettingsBinder.bind(environment)).stream()
        .map(SettingsProblems::describe)
        .toList();
  }

  private InetAddress[] find(String host) throws UnknownHostException {
    if (!names.containsKey(host)) {
      throw new UnknownHostException(host);
    }
    return new InetAddress[] {InetAddress.ofLiteral(names.get(host))};
  }
}
