package io.escrowmq.programs;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.EscrowTenants;
import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import jakarta.persistence.EntityManagerFactory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import javax.sql.DataSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.event.TransactionalEventListenerFactory;

/** One instance of an application with the starter, and with a schema for each tenant. */
final class TenantApplication implements AutoCloseable {

  /** The index of the current thread's tenant; unset for the default tenant. */
  static final ThreadLocal<Integer> TENANT = new ThreadLocal<>();

  private final AnnotationConfigApplicationContext context =
      new AnnotationConfigApplicationContext();
  private final Settings settings;
  private final DatabaseFaults faults = new DatabaseFaults();
  private final List<HikariDataSource> pools = new ArrayList<>();

  /**
   * The settings that all instances share.
   *
   * @param name the name of the application and of its topic
   * @param direct whether only the pool lies above the driver. The application then has one
   *     unlisted tenant, and its faults in the sockets
   */
  record Settings(
      String name, String server, String mode, List<String> tenantUrls, boolean direct) {}

  record Notice(String topic, String key, String text) {}

  record EventListeners(EscrowTemplate messages) {
    @TransactionalEventListener
    void onCommit(Notice notice) {
      messages.to(notice.topic()).orderingKey(notice.key()).send(notice.text());
    }
  }

  TenantApplication(
      Settings settings,
      boolean jpa,
      boolean autoCommit,
      boolean lazy,
      ProgramListener... listeners) {
    this.settings = settings;
    Map<String, DataSource> tenants = new TreeMap<>();
    for (String url : settings.tenantUrls()) {
      HikariDataSource pool = new HikariDataSource();
      if (settings.direct()) {
        pool.setDataSource(faults.sockets().driver(url));
      } else {
        pool.setJdbcUrl(url);
      }
      pool.setAutoCommit(autoCommit);
      pool.setMinimumIdle(0);
      pool.setMaximumPoolSize(20); // more than the programs and the starter's threads can hold
      tenants.put(
          "tenant" + pools.size(),
          settings.direct() ? faults.wrapBorrowing(pool) : faults.wrap(pool));
      pools.add(pool);
    }
    context.registerBean(
        DataSource.class,
        () -> lazy ? new LazyConnectionDataSourceProxy(routing(tenants)) : routing(tenants));
    context.registerBean(TransactionalEventListenerFactory.class);
    context.registerBean(EventListeners.class);
    if (!settings.direct()) {
      context.registerBean(EscrowTenants.class, () -> EscrowTenants.of(tenants));
    }
    for (ProgramListener listener : listeners) {
      context.registerBean(ProgramListener.class, () -> listener);
    }
    if (jpa) {
      context.registerBean(
          LocalContainerEntityManagerFactoryBean.class, this::entityManagerFactory);
    }
    context.registerBean(
        PlatformTransactionManager.class,
        () ->
            jpa
                ? new JpaTransactionManager(bean(EntityManagerFactory.class))
                : new JdbcTransactionManager(bean(DataSource.class)));
    TestPropertyValues.of(
            "spring.application.name=" + settings.name(),
            "escrowmq.client.servers=" + settings.server(),
            "escrowmq.client.transactions=" + settings.mode(),
            "escrowmq.client.create-tables=always")
        .applyTo(context);
    context.register(EscrowAutoConfiguration.class);
    context.refresh();
  }

  private static DataSource routing(Map<String, DataSource> tenants) {
    AbstractRoutingDataSource routing =
        new AbstractRoutingDataSource() {
          @Override
          protected Object determineCurrentLookupKey() {
            return TENANT.get() == null ? null : "tenant" + TENANT.get();
          }
        };
    routing.setTargetDataSources(new HashMap<>(tenants));
    routing.setDefaultTargetDataSource(tenants.get("tenant0"));
    routing.afterPropertiesSet();
    return routing;
  }

  private LocalContainerEntityManagerFactoryBean entityManagerFactory() {
    LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
    factory.setDataSource(bean(DataSource.class));
    factory.setManagedTypes(PersistenceManagedTypes.of(Booking.class.getName()));
    factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
    return factory;
  }

  <T> T bean(Class<T> type) {
    return context.getBean(type);
  }

  void publish(Object event) {
    context.publishEvent(event);
  }

  Settings settings() {
    return settings;
  }

  DatabaseFaults faults() {
    return faults;
  }

  @Override
  public void close() {
    if (faults.crashed().isDone()) {
      // Aborts the open transactions, whose locks would otherwise delay the context's shutdown.
      faults.closePools(() -> pools.forEach(HikariDataSource::close));
    }
    context.close();
    pools.forEach(HikariDataSource::close);
    faults.onInstanceClosed();
  }
}
