package io.escrowmq.server.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolProvider;
import io.escrowmq.spi.protocol.ProtocolServer;
import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.storage.StorageOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The kind of a plugin's option decides whether the option is a secret, whatever its name. */
public final class PluginSettingsTest {

  @ParameterizedTest
  @ValueSource(strings = {"\"quoted\"", "a${undefined.name:b}c"})
  void aSecretIsUsedAsWritten(String secret) {
    assertThat(bind("api-token", secret)).containsEntry("api-token", secret);
  }

  @Test
  void aTextIsExpandedAndMustNotBeQuoted() {
    assertThat(bind("label", "a${undefined.name:b}c")).containsEntry("label", "abc");
    assertThatThrownBy(() -> bind("label", "\"quoted\"")).hasMessageContaining("quotation marks");
  }

  @Test
  void aPluginCannotDefineASettingOfTheServer() {
    List<SettingDescriptor> settings = new ArrayList<>(SettingsCatalog.instance().settings());
    settings.add(new SettingDescriptor("escrowmq.security.enabled", "text", "", "A clash."));
    assertThatThrownBy(new SettingsCatalog(settings)::requireUniqueKeys)
        .hasMessageContainingAll("escrowmq.security.enabled", "already exists");
  }

  private static Map<String, String> bind(String option, String value) {
    return CommandSettingsBinder.bind(Map.of("escrowmq.vault." + option, value))
        .protocols()
        .get("vault");
  }

  /** A protocol that only declares options. Registered in {@code META-INF/services}. */
  public static final class VaultProtocol implements ProtocolProvider {
    @Override
    public String id() {
      return "vault";
    }

    @Override
    public List<StorageOption> options() {
      return List.of(
          StorageOption.secret("api-token", "A secret."),
          StorageOption.text("label", "", "A text."));
    }

    @Override
    public ProtocolServer start(ProtocolSettings settings, ProtocolContext context) {
      throw new UnsupportedOperationException("the protocol only declares options");
    }
  }
}
