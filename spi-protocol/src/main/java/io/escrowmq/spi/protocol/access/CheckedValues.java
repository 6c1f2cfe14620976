package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.NamedValues;
import java.util.Map;
import java.util.Optional;

/**
 * Checks one caller's permissions on the named values of tools.
 */
record CheckedValues(NamedValues values, Access access) implements NamedValues {

  @Override
  public Optional<String> find(String namespace, String key) {
    access.requireCluster(Access.GET);
    return values.find(namespace, key);
  }

  @Override
  public Map<String, String> all(String namespace) {
    access.requireCluster(Access.GET);
    return values.all(namespace);
  }

  @Override
  public void put(String namespace, String key, String value) {
    access.requireCluster(Access.UPDATE);
    values.put(namespace, key, value);
  }

  @Override
  public void remove(String namespace, String key) {
    access.requireCluster(Access.UPDATE);
    values.remove(namespace, key);
  }
}
