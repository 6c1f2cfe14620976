package io.escrowmq.spring.boot;

import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.boot.DefaultsVersion.Default;
import java.util.List;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/** Logs the effective choices at the start, and warns if the application has chosen no version. */
final class DefaultsReport implements SmartInitializingSingleton {
  private static final Logger log = LoggerFactory.getLogger(DefaultsReport.class);

  private final Environment environment;
  private final ListableBeanFactory beans;

  DefaultsReport(Environment environment, ListableBeanFactory beans) {
    this.environment = environment;
    this.beans = beans;
  }

  @Override
  public void afterSingletonsInstantiated() {
    log.info("{}", choices());
    List<Default> outdated = outdated();
    if (!outdated.isEmpty() && !VersionedDefaults.isSet(environment, "defaults")) {
      log.warn(
          "escrowmq.client.defaults is not set, so this application lacks the recommended {}. Set it to {}, or to {} to keep this behaviour (docs/reference/spring.md)",
          outdated.stream()
              .map(it -> it.setting() + "=" + it.value())
              .collect(Collectors.joining(", ")),
          DefaultsVersion.latest(),
          VersionedDefaults.version(environment));
    }
  }

  /** Returns the latest defaults that neither the version nor a setting has decided. */
  List<Default> outdated() {
    return VersionedDefaults.unset(DefaultsVersion.latest(), environment, beans);
  }

  String choices() {
    return DefaultsVersion.latest().defaults().stream()
        .map(it -> it.setting() + "=" + valueOf(it.setting()))
        .collect(
            Collectors.joining(
                ", ",
                "EscrowMQ defaults " + VersionedDefaults.version(environment) + database() + ": ",
                ""));
  }

  private String database() {
    if (beans.getBeanProvider(BusinessDatabase.class).stream().findAny().isPresent()) {
      return "";
    }
    return beans.getBeanNamesForType(DataSource.class, true, false).length > 1
        ? " without a database, because none of the DataSources is @Primary"
        : " without a database";
  }

  private String valueOf(String setting) {
    String given =
        Binder.get(environment).bind(VersionedDefaults.PREFIX + setting, String.class).orElse("");
    if (!given.isBlank()) {
      return given;
    }
    return switch (setting) {
      case "transactions" -> "auto";
      case "send.without-transaction" -> "direct";
      case "recovery.keep-sent" -> "0";
      default -> "false";
    };
  }
}
