package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.links.connector.SiteSettings;
import io.escrowmq.spi.protocol.ListenerPlace;
import io.escrowmq.spi.protocol.ListenerRules;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolProvider;
import io.escrowmq.spi.protocol.ProtocolServer;
import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.protocol.ServerPlan;
import io.escrowmq.spi.storage.StorageOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What a server makes of a protocol that it does not know by name. */
final class InstalledProtocolsTest {

  private final InstalledProtocols protocols = new InstalledProtocols(List.of(new Paper()));

  /** Has two ports, and can have encryption. */
  private static final class Paper implements ProtocolProvider {

    @Override
    public String id() {
      return "paper";
    }

    @Override
    public List<StorageOption> options() {
      return List.of(
          StorageOption.port("port", 7000, "Port."),
          StorageOption.port("news-port", 7001, "Port of news."),
          StorageOption.text("ink", "blue", "Colour."));
    }

    @Override
    public boolean isProtected(Map<String, String> options) {
      return "invisible".equals(options.get("ink"));
    }

    @Override
    public ProtocolServer start(ProtocolSettings settings, ProtocolContext context) {
      throw new UnsupportedOperationException("no test needs it");
    }
  }

  /** Declares the switch itself, and is off by default. */
  private record OptIn(String id, Optional<ListenerRules> rules) implements ProtocolProvider {

    @Override
    public List<StorageOption> options() {
      return List.of(
          StorageOption.onOff("enabled", false, "Switch."),
          StorageOption.port("port", 7000, "Port."));
    }

    @Override
    public ListenerRules listeners() {
      return rules.orElseGet(ProtocolProvider.super::listeners);
    }

    @Override
    public ProtocolServer start(ProtocolSettings settings, ProtocolContext context) {
      throw new UnsupportedOperationException("no test needs it");
    }
  }

  private Map<String, String> paper(int place, Map<String, String> set, boolean open) {
    ListenerPlace there = new ListenerPlace(place, place, false);
    return protocols.optionsAt(there, plan(set, open)).get("paper");
  }

  private static ServerPlan plan(Map<String, String> set, boolean insecure) {
    return new ServerPlan(Map.of("paper", set), false, insecure, false, false, List.of());
  }

  @Test
  void itsSettingsAreThoseThatItNamesAndTheSwitch() {
    assertThat(protocols.options().get("paper"))
        .extracting(StorageOption::setting)
        .containsExactly("enabled", "port", "news-port", "ink");
  }

  @Test
  void eachBrokerHasPortsOfItsOwn() {
    assertThat(paper(0, Map.of(), true)).isEqualTo(Map.of("port", "7000", "news-port", "7001"));
    assertThat(paper(2, Map.of("port", "8000", "enabled", "false"), true))
        .isEqualTo(Map.of("port", "8004", "news-port", "7005", "enabled", "false"));
    assertThat(paper(2, Map.of("port", "0"), true)).containsEntry("port", "0");
    assertThat(
            protocols.optionsAt(new ListenerPlace(1, 1, true), plan(Map.of(), true)).get("paper"))
        .isEqualTo(Map.of("port", "0", "news-port", "0"));
  }

  @Test
  void itsPortsHaveNames() {
    assertThat(protocols.ports(plan(Map.of("news-port", "0"), true)))
        .isEqualTo(Map.of("paper", 7000, "news", 0));
    assertThat(protocols.ports(plan(Map.of("enabled", "false"), true))).isEmpty();
  }

  @Test
  void aProtocolThatIsOffByDefaultListensOnlyIfEnabled() {
    InstalledProtocols optIn =
        new InstalledProtocols(List.of(new OptIn("paper", Optional.empty())));

    assertOff(optIn, Map.of());
    assertThat(optIn.ports(plan(Map.of("enabled", "true"), true))).containsKey("paper");
  }

  @Test
  void theSwitchAppliesEvenIfTheListenerRulesOmitIt() {
    ListenerRules onlyPort = (_, _) -> Map.of("port", "7000");
    InstalledProtocols optIn =
        new InstalledProtocols(List.of(new OptIn("paper", Optional.of(onlyPort))));

    assertOff(optIn, Map.of("enabled", "false"));
    assertThat(optIn.ports(plan(Map.of("enabled", "true"), true))).containsKey("paper");
  }

  private static void assertOff(InstalledProtocols installed, Map<String, String> set) {
    assertThat(installed.optionsAt(ListenerPlace.FIRST, plan(set, true)).get("paper"))
        .containsEntry("enabled", "false");
    assertThat(installed.ports(plan(set, true))).isEmpty();
  }

  @Test
  void aProtocolsOwnNetworkAddressNeedsTheServersChecks() {
    Map<String, String> plain = Map.of(NodeSettings.ADDRESS, "192.0.2.1");
    Map<String, String> encrypted = Map.of(NodeSettings.ADDRESS, "192.0.2.1", "ink", "invisible");
    ServerPlan local =
        new ServerPlan(Map.of("paper", encrypted), true, false, false, false, List.of());

    assertThatThrownBy(() -> paper(0, plain, false))
        .hasMessageContaining("escrowmq.paper.bind-address");
    assertThatThrownBy(() -> protocols.optionsAt(ListenerPlace.FIRST, local))
        .hasMessageContaining("escrowmq.paper.bind-address");
    assertThat(paper(0, Map.of(NodeSettings.ADDRESS, "192.0.2.1", "enabled", "false"), false))
        .containsEntry("enabled", "false");
    assertThat(paper(0, plain, true)).containsEntry(NodeSettings.ADDRESS, "192.0.2.1");
    assertThat(paper(0, encrypted, false)).containsEntry(NodeSettings.ADDRESS, "192.0.2.1");
  }

  @Test
  void onlyThisMachineReachesItWithoutEncryption() {
    NodeSettings open =
        new NodeSettings(
            "0.0.0.0",
            "host",
            NodeSettings.DEFAULT_STORAGE_TYPE,
            NodeSettings.defaults(Path.of("data")).storage(),
            NodeSettings.defaults(Path.of("data")).broker(),
            List.of(),
            protocols.optionsAt(ListenerPlace.FIRST, plan(Map.of(), false)),
            NodeSettings.DEFAULT_SHUTDOWN_GRACE,
            SiteSettings.DEFAULT,
            Optional.empty());
    assertThat(open.address("paper")).isEqualTo("127.0.0.1");
    assertThat(open.address("remoting")).isEqualTo("0.0.0.0");
    assertThat(open.options("paper")).doesNotContainKey(NodeSettings.ADDRESS);
    assertThat(paper(0, Map.of("ink", "invisible"), false)).doesNotContainKey(NodeSettings.ADDRESS);
  }
}
