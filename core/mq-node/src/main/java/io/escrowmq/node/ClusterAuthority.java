package io.escrowmq.node;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.operating.StoredAuthority;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.node.catalog.ServerCatalog;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Acls;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Users;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Authenticates callers on the name server listener. Accepts the administrator from the settings
 * and the users of the catalog. A local broker answers first, because a change returns as soon as
 * the brokers have applied it.
 */
record ClusterAuthority(
    SecuritySettings settings,
    Optional<Principal> administrator,
    Supplier<List<Authority>> localAuthorities,
    ServerCatalog catalog,
    BrokerRequestRejector rejector)
    implements Authority {

  ClusterAuthority(
      SecuritySettings settings,
      Supplier<List<Authority>> localAuthorities,
      ServerCatalog catalog,
      BrokerRequestRejector rejector) {
    this(
        settings,
        settings
            .administrator()
            .map(user -> new Principal(user, new Acl(user.name(), List.of(), List.of()))),
        localAuthorities,
        catalog,
        rejector);
  }

  @Override
  public boolean enforced() {
    return settings.enforced();
  }

  @Override
  public boolean fourEyes() {
    return authorities(false).anyMatch(Authority::fourEyes);
  }

  @Override
  public Optional<Principal> principal(String name) {
    if (administrator.filter(admin -> admin.name().equals(name)).isPresent()) {
      return administrator;
    }
    return authorities(catalog.reader().image().differs(CatalogKind.USER, name))
        .flatMap(broker -> broker.principal(name).stream())
        .findFirst();
  }

  @Override
  public Users users() {
    return rejector.refusing(Users.class);
  }

  @Override
  public Acls acls() {
    return rejector.refusing(Acls.class);
  }

  @Override
  public Principal withEntries(Principal external) {
    return authorities(false)
        .findFirst()
        .map(broker -> broker.withEntries(external))
        .orElse(external);
  }

  private Stream<Authority> authorities(boolean brokersDisagree) {
    List<Authority> local = localAuthorities.get();
    return local.isEmpty() || brokersDisagree
        ? Stream.concat(local.stream(), catalog.authority().stream())
        : local.stream();
  }

  /** Loads users from tables, by the same rules as a broker. The result refuses changes. */
  static Authority load(Tables tables, BrokerSettings broker, TimeSource time) {
    Storage readOnly =
        new RefusingProxy<>(
                Storage.class,
                () ->
                    new BrokerException(
                        ErrorCode.ILLEGAL_OPERATION,
                        "the name server cannot change users",
                        "Send the request to a broker."),
                Map.of("tables", _ -> tables))
            .create();
    return new StoredAuthority(
        readOnly,
        broker.security(),
        broker.transactions().fourEyes().required(),
        new StoredAuditLog(readOnly, time, 0),
        time,
        _ -> List.of());
  }
}
