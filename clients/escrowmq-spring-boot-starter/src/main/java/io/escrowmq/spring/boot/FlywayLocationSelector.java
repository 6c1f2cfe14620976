package io.escrowmq.spring.boot;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.Location;
import org.flywaydb.core.api.MigrationInfo;
import org.flywaydb.core.api.configuration.Configuration;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.EnvironmentAware;
import org.springframework.core.env.Environment;
import org.springframework.core.env.StandardEnvironment;

/**
 * Adds the location of the recovery tables if {@code escrowmq.client.defaults} needs them. Its
 * scripts are callbacks, which leave no row in the history.
 *
 * <p>Also keeps a Flyway history valid for the libraries before 1.0.0, which do not start if the
 * history names the outbox's script. The combined location has all tables in the script that they
 * know.
 */
final class FlywayLocationSelector implements BeanPostProcessor, EnvironmentAware {
  private static final String STANDARD =
      "^(classpath:escrowmq/flyway/)(postgresql|mysql|mariadb|h2)$";
  private static final String ANY =
      "^(classpath:escrowmq/flyway/)(?:combined/)?(postgresql|mysql|mariadb|h2|oracle|sqlserver)$";

  private Environment environment = new StandardEnvironment();

  @Override
  public void setEnvironment(Environment environment) {
    this.environment = environment;
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (!(bean instanceof Flyway flyway) || bean.getClass() != Flyway.class) {
      return bean;
    }
    Configuration settings = flyway.getConfiguration();
    List<String> given = Stream.of(settings.getLocations()).map(Location::getDescriptor).toList();
    if (given.stream().noneMatch(it -> it.matches(ANY))) {
      return bean;
    }
    boolean combined =
        given.stream().anyMatch(it -> it.matches(STANDARD)) && predatesOutbox(flyway);
    Set<String> selected = new LinkedHashSet<>();
    for (String location : given) {
      selected.add(combined ? location.replaceAll(STANDARD, "$1combined/$2") : location);
      if (location.matches(ANY) && needsRecoveryTables()) {
        selected.add(location.replaceAll(ANY, "$1recovery/$2"));
      }
    }
    if (selected.equals(Set.copyOf(given))) {
      return bean;
    }
    return Flyway.configure(settings.getClassLoader())
        .configuration(settings)
        .locations(selected.toArray(String[]::new))
        .load();
  }

  private boolean needsRecoveryTables() {
    return VersionedDefaults.isImplied(environment, "recovery.checkpoints")
        || VersionedDefaults.isImplied(environment, "recovery.keep-sent");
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
