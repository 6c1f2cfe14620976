package io.escrowmq.spring.boot;

import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaJson;
import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.EscrowMessageConverter;
import io.escrowmq.spring.EscrowStreams;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.EscrowTenants;
import io.escrowmq.spring.OnceInDatabase;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.OutboxSettings;
import io.escrowmq.spring.OutboxSettings.WithoutTransaction;
import io.escrowmq.spring.Sagas;
import io.escrowmq.spring.SendInterceptor;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.database.InboxDatabase;
import io.escrowmq.spring.internal.events.SendingEventListeners;
import io.escrowmq.spring.internal.listening.InboxCleaner;
import io.escrowmq.spring.internal.listening.ListenerDefaults;
import io.escrowmq.spring.internal.listening.ListenerRegistry;
import io.escrowmq.spring.internal.sagas.DefaultSagas;
import io.escrowmq.spring.internal.sagas.SagaServices;
import io.escrowmq.spring.internal.streams.TopologyRunner;
import io.escrowmq.spring.internal.template.DefaultEscrowTemplate;
import io.escrowmq.spring.internal.template.ReactiveSends;
import io.escrowmq.spring.internal.transactions.WatchedTransactions;
import io.escrowmq.spring.setup.EscrowBeans;
import io.escrowmq.streams.Topology;
import io.micrometer.context.ContextRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.observation.ObservationRegistry;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.messaging.converter.JacksonJsonMessageConverter;
import org.springframework.messaging.converter.MessageConverter;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.ReactiveTransactionManager;
import reactor.core.publisher.Hooks;
import tools.jackson.databind.json.JsonMapper;

/**
 * Auto-configures the template and the listeners; each bean can be replaced. Also used with Spring
 * Boot 3.5: classes that Boot 3.5 lacks are used only in conditional nested classes, which are then
 * not loaded.
 */
@AutoConfiguration(
    // Keep this list minimal. Spring Boot applies each listed auto-configuration and its
    // predecessors earlier than usual, so a further entry could cause R2DBC's transaction manager
    // to be configured before its database.
    afterName = {
      "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration",
      "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration"
    },
    beforeName =
        "org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration")
@EnableConfigurationProperties({
  EscrowClientProperties.class,
  EscrowRecoveryProperties.class,
  EscrowSendProperties.class,
  EscrowInboxProperties.class,
  EscrowListenerProperties.class
})
@Import({RequiredTables.class, IntegrationsConfiguration.class, MonitoringConfiguration.class})
public class EscrowAutoConfiguration {

  @Bean
  @ConditionalOnMissingBean
  EscrowConnectionDetails escrowConnectionDetails(EscrowClientProperties properties) {
    return new PropertiesConnectionDetails(properties);
  }

  @Bean
  @ConditionalOnMissingBean
  ServerAddress escrowServerAddress(
      EscrowConnectionDetails servers,
      EscrowClientProperties properties,
      ObjectProvider<SslBundles> bundles) {
    String bundle = Objects.requireNonNullElse(properties.ssl().bundle(), "");
    SSLContext tls =
        bundle.isBlank() ? null : bundles.getObject().getBundle(bundle).createSslContext();
    try {
      return new ServerAddress(servers.servers(), servers.user(), servers.secret(), tls);
    } catch (IllegalArgumentException e) {
      throw new SetupException(
          "escrowmq.client.servers is '" + servers.servers() + "'",
          "Specify the servers as a comma-separated list of host:port, for example"
              + " 127.0.0.1:9876.");
    }
  }

  @Bean
  @ConditionalOnMissingBean
  Outbox escrowOutbox(
      ServerAddress address,
      EscrowClientProperties properties,
      EscrowSendProperties send,
      EscrowRecoveryProperties recovery,
      Environment environment,
      ObjectProvider<BusinessDatabase> database) {
    Optional<BusinessDatabase> target = Optional.ofNullable(database.getIfAvailable());
    return EscrowBeans.outbox(
        address,
        new OutboxSettings(
            group(
                properties.group(), environment.resolvePlaceholders("${spring.application.name:}")),
            properties.transactions(),
            properties.commit().timeout(),
            send.compressBatches(),
            environment.getProperty("escrowmq.client.relay.enabled", Boolean.class, true),
            Objects.requireNonNullElse(
                send.withoutTransaction(), WithoutTransaction.defaultValue(target.isPresent())),
            Optional.ofNullable(recovery.keepSent())),
        target);
  }

  @Bean
  @ConditionalOnMissingBean
  EscrowTemplate escrowTemplate(
      Outbox outbox,
      PayloadConverters payloads,
      ObjectProvider<ObservationRegistry> registry,
      ObjectProvider<SendInterceptor> interceptors) {
    return new DefaultEscrowTemplate(
        outbox,
        payloads.all(),
        registry.getIfAvailable(() -> ObservationRegistry.NOOP),
        interceptors.orderedStream().toList());
  }

  @Bean
  static PayloadConverters escrowPayloadConverters(
      @EscrowMessageConverter ObjectProvider<MessageConverter> own,
      ObjectProvider<JsonPayloads> json) {
    return new PayloadConverters(own, json);
  }

  @Bean
  @ConditionalOnMissingBean
  ResumedTransactions escrowResumedTransactions(ObjectProvider<Outbox> outbox) {
    return new ResumedTransactions(outbox);
  }

  @Bean
  SmartInitializingSingleton escrowConnectAhead(
      ObjectProvider<ResumedTransactions> resumed, ConfigurableApplicationContext application) {
    return () -> resumed.ifAvailable(it -> it.connect(application));
  }

  @Bean
  @ConditionalOnMissingBean(EscrowListeners.class)
  static ListenerRegistry escrowListeners(
      ConfigurableListableBeanFactory beans,
      ObjectProvider<PayloadConverters> payloads,
      ObjectProvider<MessageHandlerMethodFactory> methods,
      ObjectProvider<EscrowTemplate> template) {
    return new ListenerRegistry(
        beans,
        () -> methods.getIfAvailable(() -> payloads.getObject().all().methodFactory()),
        () ->
            template.getIfUnique() instanceof DefaultEscrowTemplate it
                ? it.converter()
                : payloads.getObject().all());
  }

  @Bean
  ListenerDefaults escrowListenerDefaults(EscrowListenerProperties properties) {
    return properties.defaults();
  }

  /**
   * Reads the setting here, because ahead-of-time processing would fix a condition at build time.
   */
  @Bean
  @ConditionalOnMissingBean
  @Nullable InboxCleaner escrowInboxCleaner(
      EscrowInboxProperties properties,
      ObjectProvider<BusinessDatabase> databases,
      ObjectProvider<ServerAddress> address,
      EscrowListeners listeners,
      ObjectProvider<SagaServices> sagas) {
    BusinessDatabase database = databases.getIfAvailable();
    if (database == null || !properties.clean()) {
      return null;
    }
    return new InboxCleaner(
        new ApplicationDatabase(database),
        address.getObject(),
        listeners::states,
        () -> sagas.stream().flatMap(it -> it.states().stream()).toList(),
        properties.margin());
  }

  /** Runs before any bean exists, so that nothing connects with a misspelt setting. */
  @Bean
  static BeanFactoryPostProcessor escrowUnknownSettings(Environment environment) {
    return _ -> UnknownSettings.check(environment);
  }

  /**
   * Returns the configured group, or else the application's name, in which each character that the
   * server does not accept is replaced by a dash.
   */
  private static Optional<String> group(@Nullable String wanted, String application) {
    if (wanted != null && !wanted.isBlank()) {
      return Optional.of(wanted.strip());
    }
    return application.isBlank()
        ? Optional.empty()
        : Optional.of(application.replaceAll("[^A-Za-z0-9_%|-]", "-"));
  }

  /** Observes the transaction managers, and the connections of their transactions. */
  @Bean
  @ConditionalOnMissingBean
  static WatchedTransactions escrowWatchedTransactions() {
    return new WatchedTransactions();
  }

  @Bean
  static SendingEventListeners escrowSendingEventListeners() {
    return new SendingEventListeners();
  }

  /**
   * Converts payloads with Jackson 3. Not used with Spring Boot 3.5, whose starter configures
   * Jackson 2.
   */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass({JsonMapper.class, JacksonJsonMessageConverter.class})
  static class WithJackson3 {

    @Bean
    @ConditionalOnMissingBean
    JsonPayloads escrowJsonPayloads(ObjectProvider<JsonMapper> json) {
      return new JsonPayloads(
          new JacksonJsonMessageConverter(json.getIfAvailable(JsonMapper::new)));
    }
  }

  /** The Jackson 3 configuration for sagas. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass({JsonMapper.class, JacksonJsonMessageConverter.class, Saga.class})
  static class SagasWithJackson3 {
    @Bean
    @Lazy
    @ConditionalOnMissingBean
    SagaJson escrowSagaJson(ObjectProvider<JsonMapper> json) {
      return SagaJson.of(json.getIfAvailable(JsonMapper::new));
    }
  }

  /** The beans for sagas. Skipped if the application excludes the saga library. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(Saga.class)
  static class WithSagas {
    @Bean
    @ConditionalOnMissingBean
    Sagas escrowSagas(ListableBeanFactory beans) {
      return new DefaultSagas(beans);
    }

    @Bean
    @ConditionalOnMissingBean
    SagaServices escrowSagaServices(ConfigurableListableBeanFactory beans) {
      return new SagaServices(
          beans, database -> beans.getBean(RequiredTables.class).createsStepTable(database));
    }
  }

  /** The beans for stream topologies. Skipped if the application excludes the streams library. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(Topology.class)
  @EnableConfigurationProperties(EscrowStreamsProperties.class)
  @Import(SqlScriptsConfiguration.class)
  static class WithStreams {
    @Bean
    @ConditionalOnMissingBean
    EscrowStreams escrowStreams(ListableBeanFactory beans, EscrowStreamsProperties properties) {
      return new TopologyRunner(beans, properties.enabled(), properties::applyTo);
    }
  }

  /**
   * Adds task metrics for applications with topologies and Micrometer. The import registers the
   * topologies of SQL scripts first, so that the bean condition finds them.
   */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass({Topology.class, MeterBinder.class})
  @Import(SqlScriptsConfiguration.class)
  static class WithTaskMeters {
    @Bean
    @ConditionalOnBean(Topology.class)
    TaskMeters escrowTaskMeters(EscrowStreams streams) {
      return new TaskMeters(streams);
    }
  }

  /** For applications with reactive transactions (R2DBC). */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass({Hooks.class, ContextRegistry.class})
  static class WithReactiveTransactions {

    /**
     * Makes sends within reactive transactions fail if the application has a reactive transaction
     * manager. The check runs once all beans exist, because ordering this configuration after
     * R2DBC's would make R2DBC's configuration run earlier.
     */
    @Bean
    SmartInitializingSingleton escrowReactiveSends(ListableBeanFactory beans) {
      return () -> {
        if (beans.getBeanNamesForType(ReactiveTransactionManager.class, true, false).length > 0) {
          ReactiveSends.refuseWithinTransactions();
        }
      };
    }
  }

  /**
   * For applications with health indicators; not used with Spring Boot 3.5, whose starter has its
   * own.
   */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(HealthIndicator.class)
  static class WithHealth {

    @Bean
    @ConditionalOnMissingBean(name = "escrowmqHealthIndicator")
    @ConditionalOnEnabledHealthIndicator("escrowmq")
    HealthIndicator escrowmqHealthIndicator(ListableBeanFactory beans) {
      return () -> {
        ApplicationHealth found = ApplicationHealth.of(beans);
        return Health.status(found.status()).withDetails(found.details()).build();
      };
    }
  }

  /** The additional beans of an application with a database. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnBean(DataSource.class)
  static class WithDatabase {

    /**
     * Creates the database bean and, if configured, EscrowMQ's tables. Runs after Flyway and
     * Liquibase, because Flyway refuses to start on a schema that has tables but no migration
     * history.
     */
    @Bean
    @ConditionalOnMissingBean
    @ConditionalOnSingleCandidate(DataSource.class)
    @DependsOnDatabaseInitialization
    BusinessDatabase escrowBusinessDatabase(
        DataSource source,
        EscrowClientProperties properties,
        RequiredTables tables,
        ObjectProvider<EscrowTenants> tenants) {
      BusinessDatabase database =
          TableSettings.apply(new BusinessDatabase(source), properties, tenants);
      tables.createIfAllowed(new ApplicationDatabase(database));
      return database;
    }

    @Bean
    SmartInitializingSingleton escrowTableSettingsCheck(
        ObjectProvider<BusinessDatabase> database,
        EscrowClientProperties properties,
        ObjectProvider<EscrowTenants> tenants) {
      return () -> database.ifUnique(it -> TableSettings.requireApplied(it, properties, tenants));
    }

    /**
     * Creates the bean that commits a listener's effects with its inbox row. The bean is lazy, so
     * that an application with several data sources and no listeners need not mark one as primary.
     */
    @Bean
    @Lazy
    @ConditionalOnMissingBean
    OnceInDatabase escrowOnceInDatabase(
        ObjectProvider<BusinessDatabase> database,
        ListableBeanFactory beans,
        ObjectProvider<PlatformTransactionManager> managers,
        EscrowRecoveryProperties recovery) {
      BusinessDatabase target = database.getIfAvailable();
      if (target == null) {
        throw new SetupException(
            "The application has several DataSources and none is @Primary, so the database"
                + " for @EscrowListener methods is ambiguous",
            "Mark one DataSource as @Primary, or declare a BusinessDatabase bean that uses"
                + " it. Listeners with once = false need neither.");
      }
      OnceInDatabase once =
          InboxDatabase.among(
              target,
              beans.getBeansOfType(PlatformTransactionManager.class),
              managers.getIfUnique());
      return recovery.checkpoints() ? once : once.withoutCheckpoints();
    }
  }
}
