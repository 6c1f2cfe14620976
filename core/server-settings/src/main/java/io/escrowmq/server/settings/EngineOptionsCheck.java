package io.escrowmq.server.settings;

import io.escrowmq.node.EscrowNode;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.server.files.SettingsProblems;
import io.escrowmq.spi.storage.InvalidOptions;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.ConfigurableEnvironment;

/** Has the storage engine validate its own settings before anything is opened. */
final class EngineOptionsCheck {

  private EngineOptionsCheck() {}

  /** Adds a problem for each option that the engine rejects. */
  static void check(
      ConfigurableEnvironment environment, EscrowSettings settings, SettingsProblems problems) {
    String engine = settings.storage().type();
    try {
      EscrowNode.checkStorage(engine, NodeSettingsFactory.storage(settings));
    } catch (NodeStartException e) {
      problems.add(EscrowSettings.STORAGE, e);
    } catch (InvalidOptions e) {
      e.reasons()
          .forEach((option, why) -> {
            String setting = PluginSettings.ENGINES.setting(engine, option);
            problems.add(
                setting,
                RawSettingValues.unusable(
                    setting, ConfigurationPropertySources.get(environment), why, e));
          });
    }
  }
}
