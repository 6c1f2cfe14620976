package io.escrowmq.spring.boot;

import java.util.List;
import java.util.stream.Stream;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.Location;
import org.flywaydb.core.api.MigrationInfo;
import org.flywaydb.core.api.configuration.Configuration;
import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Keeps a Flyway history valid for the libraries before 1.0.0, which do not start if the history
 * names the outbox's script. The combined location has all tables in the script that they know.
 */
final class FlywayLocationSelector implements BeanPostProcessor {
  private static final String STANDARD =
      "^(classpath:escrowmq/flyway/)(postgresql|mysql|mariadb|h2)$";

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (!(bean instanceof Flyway flyway) || bean.getClass() != Flyway.class) {
      return bean;
    }
    Configuration settings = flyway.getConfiguration();
    List<String> given = Stream.of(settings.getLocations()).map(Location::getDescriptor).toList();
    if (given.stream().noneMatch(it -> it.matches(STANDARD)) || !predatesOutbox(flyway)) {
      return bean;
    }
    Stream<String> combined = given.stream().map(it -> it.replaceAll(STANDARD, "$1combined/$2"));
    return Flyway.configure(settings.getClassLoader())
        .configuration(settings)
        .locations(combined.toArray(String[]::new))
        .load();
  }

  private static boolean predatesOutbox(Flyway flyway) {
    try {
      List<String> applied =
          Stream.of(flyway.info().applied()).map(MigrationInfo::getDescription).toList();
      return applied.contains("escrowmq") && !applied.contains("escrowmq outbox");
    } catch (FlywayException e) {
      return false; // the migration reports the failure, if the application runs one
    }
  }
}
