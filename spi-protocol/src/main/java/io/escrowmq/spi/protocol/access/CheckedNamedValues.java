package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.NamedValues;
import java.util.Map;
import java.util.Optional;

/** Checks one caller's permissions on the key-value configuration that admin tools store. */
record CheckedNamedValues(NamedValues values, PermissionChecker permissionChecker)
    implements NamedValues {

  @Override
  public Optional<String> find(String namespace, String key) {
    permissionChecker.requireCluster(PermissionChecker.GET);
    return values.find(namespace, key);
  }

  @Override
  public Map<String, String> all(String namespace) {
    permissionChecker.requireCluster(PermissionChecker.GET);
    return values.all(namespace);
  }

  @Override
  public void put(String namespace, String key, String value) {
    permissionChecker.requireCluster(PermissionChecker.UPDATE);
    values.put(namespace, key, value);
  }

  @Override
  public void remove(String namespace, String key) {
    permissionChecker.requireCluster(PermissionChecker.UPDATE);
    values.remove(namespace, key);
  }
}
