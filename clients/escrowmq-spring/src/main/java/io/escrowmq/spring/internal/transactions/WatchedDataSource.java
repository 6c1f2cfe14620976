package io.escrowmq.spring.internal.transactions;

import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.springframework.core.InfrastructureProxy;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.SmartDataSource;

/**
 * Gives a transaction manager or a JPA provider connections behind a {@link WatchingProxy}. Spring
 * binds them under the key of the application's own data source, so every library that joins the
 * transaction gets the proxy too. Thread-safe.
 */
final class WatchedDataSource extends DelegatingDataSource
    implements InfrastructureProxy, SmartDataSource {

  WatchedDataSource(DataSource target) {
    super(target);
  }

  @Override
  public Connection getConnection() throws SQLException {
    return WatchingProxy.around(super.getConnection());
  }

  @Override
  public Connection getConnection(String user, String password) throws SQLException {
    return WatchingProxy.around(super.getConnection(user, password));
  }

  @Override
  public Object getWrappedObject() {
    return DatabaseAccess.target(obtainTargetDataSource());
  }

  @Override
  public boolean shouldClose(Connection connection) {
    return !(obtainTargetDataSource() instanceof SmartDataSource smart)
        || smart.shouldClose(WatchingProxy.targetOf(connection));
  }
}
