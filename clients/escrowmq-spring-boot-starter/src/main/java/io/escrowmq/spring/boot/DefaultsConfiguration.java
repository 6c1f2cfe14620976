package io.escrowmq.spring.boot;

import io.escrowmq.spring.boot.DefaultsVersion.Default;
import io.escrowmq.spring.internal.defaults.DefaultsWarnings;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.ConfigurableEnvironment;

/** Applies {@code escrowmq.client.defaults}, and publishes the warnings of older defaults. */
@Configuration(proxyBeanMethods = false)
class DefaultsConfiguration {

  @Bean
  static VersionedDefaults escrowVersionedDefaults(ConfigurableEnvironment environment) {
    return new VersionedDefaults(environment);
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterBinder.class)
  static class Meters {
    @Bean
    MeterBinder escrowDefaultsMeters(ObjectProvider<DefaultsReport> reports) {
      return registry -> {
        reports.ifAvailable(report -> {
          int outdated = report.outdated().size();
          Gauge.builder("escrowmq.defaults.outdated", () -> outdated)
              .description("Settings that still have an older default than the recommended one")
              .register(registry);
        });
        for (Default one : DefaultsVersion.latest().defaults()) {
          FunctionCounter.builder(
                  "escrowmq.defaults.warnings", one.setting(), DefaultsWarnings::count)
              .description("Occurrences of a condition that the latest defaults prevent")
              .tag("setting", one.setting())
              .register(registry);
        }
      };
    }
  }
}
