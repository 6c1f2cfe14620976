package io.escrowmq.spring.internal.transactions;

import io.escrowmq.spring.EscrowTenants;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import org.springframework.jdbc.datasource.AbstractDataSource;

/** Connects to one tenant from any thread, and reports every failure as an SQL exception. */
public final class TenantDataSource extends AbstractDataSource {

  private final EscrowTenants tenants;
  private final String name;

  public TenantDataSource(EscrowTenants tenants, String name) {
    this.tenants = tenants;
    this.name = name;
  }

  @Override
  public Connection getConnection() throws SQLException {
    try {
      return tenants.connect(name);
    } catch (RuntimeException e) { // any exception of the application
      throw new SQLException("no connection for the tenant '" + name + "': " + e.getMessage(), e);
    }
  }

  @Override
  public Connection getConnection(String user, String password) throws SQLException {
    throw new SQLFeatureNotSupportedException("a tenant's connection has its own credentials");
  }
}
