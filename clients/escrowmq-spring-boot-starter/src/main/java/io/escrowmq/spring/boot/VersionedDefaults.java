package io.escrowmq.spring.boot;

import io.escrowmq.light.internal.SystemTls;
import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.TransactionMode;
import io.escrowmq.spring.boot.DefaultsVersion.Default;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;

/**
 * Adds the defaults of {@code escrowmq.client.defaults} to the environment, for the settings that
 * the application has not set. This happens after the beans are defined, because some defaults need
 * a database. Beans therefore see the values, but conditions do not.
 */
final class VersionedDefaults implements BeanFactoryPostProcessor {
  static final String PREFIX = "escrowmq.client.";
  private static final String SOURCE = "escrowmqDefaults";
  private static final String HOST_NAMES = "ssl.verify-host-names";

  private final ConfigurableEnvironment environment;

  VersionedDefaults(ConfigurableEnvironment environment) {
    this.environment = environment;
  }

  static DefaultsVersion version(Environment environment) {
    return DefaultsVersion.parse(
        Binder.get(environment).bind(PREFIX + "defaults", String.class).orElse(""));
  }

  /** Returns whether the setting's value comes from the version and not from the application. */
  static boolean isImplied(Environment environment, String setting) {
    return environment instanceof ConfigurableEnvironment sources
        && sources.getPropertySources().get(SOURCE) instanceof MapPropertySource defaults
        && defaults.containsProperty(PREFIX + setting);
  }

  /** Returns whether the application or the version gives the setting a value. */
  static boolean isSet(Environment environment, String setting) {
    ConfigurationPropertyName name = ConfigurationPropertyName.of(PREFIX + setting);
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (source.getConfigurationProperty(name) != null) {
        return true;
      }
    }
    return false;
  }

  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
    // A child context inherits the sources of its parent.
    environment.getPropertySources().remove(SOURCE);
    Map<String, Object> values = new LinkedHashMap<>();
    for (Default one : unset(version(environment), environment, beans)) {
      values.put(PREFIX + one.setting(), one.value());
    }
    if (!values.isEmpty()) {
      environment.getPropertySources().addLast(new MapPropertySource(SOURCE, values));
    }
    if (isSet(environment, HOST_NAMES)) {
      SystemTls.verifyHostNames(isOn(environment, HOST_NAMES));
    }
  }

  /** Returns the defaults of a version that apply to this application, and have no value yet. */
  static List<Default> unset(
      DefaultsVersion version, Environment environment, ListableBeanFactory beans) {
    boolean hasDatabase =
        BeanFactoryUtils.beanNamesForTypeIncludingAncestors(
                    beans, BusinessDatabase.class, true, false)
                .length
            > 0;
    boolean hasOutbox =
        Binder.get(environment)
                .bind(PREFIX + "transactions", TransactionMode.class)
                .orElse(TransactionMode.OUTBOX)
            == TransactionMode.OUTBOX;
    return version.defaults().stream()
        .filter(it -> hasDatabase || !it.needsDatabase())
        .filter(it -> hasOutbox || !it.setting().equals("recovery.keep-sent"))
        .filter(it -> !isSet(environment, it.setting()))
        .toList();
  }

  /** Returns the value of a setting that is false by default. */
  static boolean isOn(Environment environment, String setting) {
    return Binder.get(environment).bind(PREFIX + setting, Boolean.class).orElse(false);
  }
}
