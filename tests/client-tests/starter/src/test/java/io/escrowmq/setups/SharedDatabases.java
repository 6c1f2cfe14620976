package io.escrowmq.setups;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.spring.TestServer;
import io.escrowmq.spring.TransactionMode;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;

/**
 * The databases that all setups share, because creating one takes longer than testing a setup. Each
 * has a table {@code item}. Not thread-safe.
 */
final class SharedDatabases implements AutoCloseable {

  private static final String TABLE =
      "create table if not exists item (id varchar(36) primary key, text varchar(200))";

  private final TestServer.Running running;
  private final Map<Pool, HikariDataSource> pools = new HashMap<>();
  private final Map<Pool, LocalContainerEntityManagerFactoryBean> entities = new HashMap<>();

  private record Pool(TransactionMode mode, boolean autoCommit, boolean first) {}

  /** A row, as JPA sees it. */
  @Entity(name = "item")
  static class Item {
    @Id private String id = "";
    private String text = "";

    /** For JPA. */
    protected Item() {}

    Item(String id, String text) {
      this.id = id;
      this.text = text;
    }

    String id() {
      return id;
    }

    String text() {
      return text;
    }
  }

  SharedDatabases(TestServer.Running running) {
    this.running = running;
  }

  DataSource first(Setup setup) {
    return pool(new Pool(setup.mode(), setup.autoCommit(), true));
  }

  DataSource second(Setup setup) {
    return pool(new Pool(setup.mode(), setup.autoCommit(), false));
  }

  /**
   * Returns an R2DBC connection factory. Its database is irrelevant, because no message can join a
   * reactive transaction.
   */
  static ConnectionFactory reactive() {
    return ConnectionFactories.get("r2dbc:h2:mem:///setups-reactive");
  }

  /** Returns the JPA entity manager factory of the first database. */
  EntityManagerFactory entities(Setup setup) {
    LocalContainerEntityManagerFactoryBean factory =
        entities.computeIfAbsent(
            new Pool(setup.mode(), setup.autoCommit(), true),
            pool -> {
              LocalContainerEntityManagerFactoryBean made =
                  new LocalContainerEntityManagerFactoryBean();
              made.setDataSource(pool(pool));
              made.setManagedTypes(PersistenceManagedTypes.of(Item.class.getName()));
              made.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
              // A common setting, with which Hibernate acquires a connection only when it has
              // something to write.
              made.setJpaPropertyMap(
                  Map.of("hibernate.connection.provider_disables_autocommit", !pool.autoCommit()));
              made.afterPropertiesSet();
              return made;
            });
    return Objects.requireNonNull(factory.getObject());
  }

  private HikariDataSource pool(Pool wanted) {
    return pools.computeIfAbsent(
        wanted,
        pool -> {
          String name = pool.first() ? "first" : "second";
          String url =
              pool.mode() == TransactionMode.OUTBOX
                  ? running.postgres().url("setups_" + name)
                  : "jdbc:h2:mem:setups-" + name + ";DB_CLOSE_DELAY=-1";
          new JdbcTemplate(new DriverManagerDataSource(url)).execute(TABLE);
          HikariDataSource made = new HikariDataSource();
          made.setJdbcUrl(url);
          made.setAutoCommit(pool.autoCommit());
          made.setMinimumIdle(1);
          return made;
        });
  }

  @Override
  public void close() {
    entities.values().forEach(LocalContainerEntityManagerFactoryBean::destroy);
    pools.values().forEach(HikariDataSource::close);
  }
}
