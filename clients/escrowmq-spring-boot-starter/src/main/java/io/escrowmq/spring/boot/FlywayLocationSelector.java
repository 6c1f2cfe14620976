package io.escrowmq.spring.boot;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.Location;
import org.flywaydb.core.api.configuration.Configuration;
import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Adds the location of the recovery tables. Its scripts are callbacks, which leave no row in the
 * history.
 */
final class FlywayLocationSelector implements BeanPostProcessor {
  private static final String ANY =
      "^(classpath:escrowmq/flyway/)(?:combined/)?(postgresql|mysql|mariadb|h2|oracle|sqlserver)$";

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (!(bean instanceof Flyway flyway) || bean.getClass() != Flyway.class) {
      return bean;
    }
    Configuration settings = flyway.getConfiguration();
    List<String> given = Stream.of(settings.getLocations()).map(Location::getDescriptor).toList();

    Set<String> selected = new LinkedHashSet<>();
    for (String location : given) {
      selected.add(location);
      if (location.matches(ANY)) {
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
}
