package io.escrowmq.storage.ignite;

import io.escrowmq.database.store.DatabasePassword;
import org.apache.ignite.client.BasicAuthenticator;
import org.apache.ignite.client.IgniteClientAuthenticator;

/** Ignite's basic authentication, with the password that is current at each handshake. */
record PasswordAuthenticator(String username, DatabasePassword password)
    implements IgniteClientAuthenticator {
  @Override
  public String type() {
    return BasicAuthenticator.builder().build().type();
  }

  @Override
  public Object identity() {
    return username;
  }

  @Override
  public Object secret() {
    return password.current();
  }
}
