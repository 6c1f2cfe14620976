package io.escrowmq.broker.operating;

import io.escrowmq.broker.audit.AuditDescriptions;
import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.jobs.JobTable;
import io.escrowmq.broker.masking.BodyAccessPolicy;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Acls;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.BodyAccess;
import io.escrowmq.spi.protocol.security.ExternalNames;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.protocol.security.Users;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.tx.RandomBytesSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores users and access control lists in two tables and caches all of them in memory. A change
 * reaches the cache only after it is durable. The administrator defined in the settings exists only
 * in memory. Thread-safe.
 */
public final class StoredAuthority implements Authority, BrokerFeature {

  private static final Logger LOG = LoggerFactory.getLogger(StoredAuthority.class);

  private final SecuritySettings settings;
  private final boolean fourEyes;
  private final Storage storage;
  private final StoredAuditLog audit;
  private final UserTable userTable;
  private final JobTable jobTable;
  private final BodyAccess bodies;
  private final Map<String, User> users = new ConcurrentSkipListMap<>();
  private final Map<String, Acl> acls = new ConcurrentSkipListMap<>();

  /** The enabled users with their permissions, derived from {@code users} and {@code acls}. */
  private final Map<String, Principal> principals = new ConcurrentHashMap<>();

  /**
   * The principal with the ACL entries of {@link Acl#ALL_DEVICES}, which apply to certificates that
   * name no stored user.
   */
  private volatile Principal allDevices;

  /**
   * Loads all users. Blocks.
   *
   * @param fourEyes whether manual decisions require two super users
   * @param jobInputs returns the topics whose masks apply to the late rows of an SQL job
   */
  public StoredAuthority(
      Storage storage,
      SecuritySettings settings,
      boolean fourEyes,
      StoredAuditLog audit,
      TimeSource time,
      Function<String, List<String>> jobInputs) {

    this.settings = settings;
    this.fourEyes = fourEyes;
    this.storage = storage;
    this.audit = audit;
    this.bodies = new BodyAccessPolicy(this, settings.maskedFields(), audit, time, jobInputs);
    this.jobTable = new JobTable(storage, audit);
    this.userTable = new UserTable(storage, settings.keys(), audit, RandomBytesSource.system());
    userTable.load().forEach(user -> users.put(user.name(), user));
    TableScan.all(storage.tables(), AclCodec.TABLE)
        .forEach(row -> acls.put(row.key().asUtf8(), AclCodec.decode(row)));
    settings.administrator().ifPresent(user -> users.put(user.name(), user));
    this.allDevices = loadAllDevices();
    users.keySet().forEach(this::refreshPrincipal);
  }

  /** Returns the component that reads, writes and encrypts the rows of users. */
  public UserTable userTable() {
    return userTable;
  }

  /** Returns the SQL jobs, which log in with permissions of their owners. */
  public JobTable jobTable() {
    return jobTable;
  }

  @Override
  public void applyRetention(RetentionClock clock) {
    audit.deleteBefore(clock.storedBefore(settings.auditRetention()));
  }

  @Override
  public void addTo(Map<String, Long> statistics) {
    userTable.addTo(statistics);
  }

  private Principal loadAllDevices() {
    String name = Acl.ALL_DEVICES;
    return new Principal(
        new User(name, Secret.NONE, User.Type.NORMAL, User.Status.ENABLED),
        acls.getOrDefault(name, new Acl(name, List.of(), List.of())));
  }

  private void refreshPrincipal(String name) {
    if (name.equals(Acl.ALL_DEVICES)) {
      allDevices = loadAllDevices();
      users.keySet().forEach(this::refreshPrincipal);
      return;
    }
    User user = users.get(name);
    if (user == null || user.status() == User.Status.DISABLED) {
      principals.remove(name);
      return;
    }
    Acl acl = acls.getOrDefault(name, new Acl(name, List.of(), List.of()));
    boolean configured = settings.administrator().filter(user::equals).isPresent();
    principals.put(
        name,
        configured
            ? Principal.ofConfigured(user, acl)
            : new Principal(user, acl).withDeviceEntriesOf(allDevices));
  }

  @Override
  public boolean enforced() {
    return settings.enforced();
  }

  @Override
  public boolean fourEyes() {
    return fourEyes;
  }

  @Override
  public Optional<Principal> principal(String name) {
    if (name.startsWith(StoredJob.LOGIN_PREFIX)) {
      return jobTable.principal(name.substring(StoredJob.LOGIN_PREFIX.length()), principals::get);
    }
    Principal user = principals.get(name);
    return user != null
        ? Optional.of(user)
        : Principal.commonNameOf(name).flatMap(this::certificatePrincipal);
  }

  /**
   * Returns the principal for a client certificate. The common name need not be a stored user,
   * because a fleet of devices may exceed the limit on users. A certificate never authenticates a
   * super user, because a certificate authority for devices may issue any name.
   */
  private Optional<Principal> certificatePrincipal(String commonName) {
    Principal entries = users.containsKey(commonName) ? principals.get(commonName) : allDevices;
    return entries == null || entries.superUser() || !User.isValidName(commonName)
        ? Optional.empty()
        : Optional.of(entries.forCertificate(commonName));
  }

  @Override
  public Principal withEntries(Principal external) {
    return external.withEntriesFrom(acls);
  }

  @Override
  public BodyAccess bodies() {
    return bodies;
  }

  @Override
  public Users users() {
    return new StoredUsers();
  }

  @Override
  public Acls acls() {
    return new StoredAcls();
  }

  private final class StoredUsers implements Users {

    @Override
    public Optional<User> find(String name) {
      return Optional.ofNullable(users.get(name));
    }

    @Override
    public List<User> list() {
      return List.copyOf(users.values());
    }

    @Override
    public void create(User user) {
      synchronized (StoredAuthority.this) {
        if (users.containsKey(user.name())) {
          throw BrokerExceptions.invalidParameter(
              "user " + user.name() + " already exists",
              "Change it (./mq user update), or choose another name.");
        }
        requireRoomForUser();
        check(user);
        write(user);
        LOG.info("{} user {} created", user.type().label(), user.name());
      }
    }

    @Override
    public void change(User user) {
      synchronized (StoredAuthority.this) {
        if (!users.containsKey(user.name())) {
          throw noSuchUser(user.name());
        }
        requireStored(user.name());
        check(user);
        write(user);
        LOG.info(
            "user {} changed: {} user, login {}, roles {}",
            user.name(),
            user.type() == User.Type.SUPER ? "super" : "normal",
            user.status() == User.Status.ENABLED ? "enabled" : "disabled",
            user.roles());
      }
    }

    @Override
    public User update(String name, UnaryOperator<User> change) {
      synchronized (StoredAuthority.this) {
        if (!users.containsKey(name)) {
          throw noSuchUser(name);
        }
        return Users.super.update(name, change);
      }
    }

    @Override
    public void delete(String name) {
      synchronized (StoredAuthority.this) {
        requireStored(name);
        Optional.ofNullable(users.get(name)).ifPresent(StoredAuthority.this::requireDeletable);
        // A shard can have the permissions of a user that only other shards have.
        if (users.containsKey(name) || (User.isValidName(name) && acls.containsKey(name))) {
          userTable.delete(
              name,
              WriteBatch.builder()
                  .add(new Mutation.Delete(AclCodec.TABLE, AclCodec.key(name)))
                  .add(deletion(name)),
              () -> {
                users.remove(name);
                acls.remove(name);
                refreshPrincipal(name);
              });
          LOG.info("user {} deleted", name);
        }
      }
    }

    private Mutation deletion(String name) {
      Map<String, Object> before = AuditDescriptions.of(users.get(name));
      before.putAll(AuditDescriptions.of(acls.get(name)));
      return audit.record("user.delete", name, before, Map.of());
    }

    private void write(User user) {
      User before = users.get(user.name());
      WriteBatch.Builder batch = WriteBatch.builder();
      if (!user.equals(before)) {
        Map<String, Object> after = AuditDescriptions.of(user);
        if (before != null && !user.secret().equals(before.secret())) {
          after.put("secret", "changed");
        }
        String action = before == null ? "user.create" : "user.update";
        batch.add(audit.record(action, user.name(), AuditDescriptions.of(before), after));
      }
      userTable.put(
          user,
          batch,
          () -> {
            users.put(user.name(), user);
            refreshPrincipal(user.name());
          });
    }
  }

  private final class StoredAcls implements Acls {

    @Override
    public Optional<Acl> find(String user) {
      return Optional.ofNullable(acls.get(user));
    }

    @Override
    public List<Acl> list() {
      return List.copyOf(acls.values());
    }

    @Override
    public Acl update(String user, UnaryOperator<Acl> change) {
      synchronized (StoredAuthority.this) {
        return Acls.super.update(user, change);
      }
    }

    @Override
    public void validate(Acl acl) {
      synchronized (StoredAuthority.this) {
        requireSubject(acl.user());
        AclValidator.check(acls.getOrDefault(acl.user(), Acl.empty(acl.user())), acl);
      }
    }

    @Override
    public void put(Acl acl) {
      synchronized (StoredAuthority.this) {
        validate(acl);
        store(
            acl,
            List.of(
                audit.record(
                    "rights.update",
                    acl.user(),
                    AuditDescriptions.of(acls.get(acl.user())),
                    AuditDescriptions.of(acl))));
      }
    }
  }

  synchronized void store(Acl acl, List<Mutation> record) {
    Bytes key = AclCodec.key(acl.user());
    Mutation change =
        acl.isEmpty()
            ? new Mutation.Delete(AclCodec.TABLE, key)
            : new Mutation.Put(AclCodec.TABLE, key, AclCodec.value(acl));
    StoreWrites.atomic(
        storage,
        WriteBatch.builder().add(change).addAll(record).build(),
        () -> {
          acls.compute(acl.user(), (_, _) -> acl.isEmpty() ? null : acl);
          refreshPrincipal(acl.user());
        });
    LOG.info(
        "access control list of user {} changed: {} entries",
        acl.user(),
        acl.custom().size() + acl.defaults().size());
  }

  /**
   * Stores or deletes a user's row for the catalog. The configured administrator stays in force.
   */
  synchronized void applyUser(String name, Optional<Bytes> row) {
    Consumer<Optional<User>> publish =
        stored -> {
          users.compute(
              name,
              (_, _) ->
                  settings
                      .administrator()
                      .filter(it -> it.name().equals(name))
                      .or(() -> stored)
                      .orElse(null));
          refreshPrincipal(name);
        };
    if (row.isPresent()) {
      userTable.putRow(
          new TableRow(UserCodec.key(name), row.get(), 1), it -> publish.accept(Optional.of(it)));
    } else {
      userTable.delete(name, WriteBatch.builder(), () -> publish.accept(Optional.empty()));
    }
    LOG.info("user {} {}", name, row.isPresent() ? "stored" : "deleted");
  }

  void requireRoomForUser() {
    if (users.size() >= User.MAX_USERS) {
      throw BrokerExceptions.invalidParameter(
          "the limit of " + User.MAX_USERS + " users has been reached",
          "Delete users that are no longer needed.");
    }
  }

  void requireSubject(String name) {
    if (users.containsKey(name) || acls.containsKey(name) || name.equals(Acl.ALL_DEVICES)) {
      return;
    }
    if (!ExternalNames.subject(name).equals(Optional.of(name))) {
      throw noSuchUser(name);
    }
    if (acls.keySet().stream().filter(it -> !users.containsKey(it)).count() >= User.MAX_USERS) {
      throw BrokerExceptions.invalidParameter(
          "the limit of "
              + User.MAX_USERS
              + " directory users and groups with entries has been reached",
          "Give entries to groups instead of single users.");
    }
  }

  void requireStored(String name) {
    if (settings.administrator().filter(admin -> admin.name().equals(name)).isPresent()) {
      throw BrokerExceptions.illegalOperation(
          "user "
              + name
              + " is defined in the server's settings and cannot be changed or deleted at run time",
          "Change escrowmq.security.admin-user or its secret and restart the server.");
    }
  }

  /** Refuses to delete a revocation, because a certificate without a user is accepted. */
  void requireDeletable(User user) {
    if (settings.certificateLogins() && user.status() == User.Status.DISABLED) {
      throw BrokerExceptions.illegalOperation(
          "user "
              + user.name()
              + " is disabled, which revokes the client certificates with this name; deleting the user would make them valid again",
          "Keep the user. If no such certificate exists or all have expired, enable the user first: ./mq user set "
              + user.name()
              + " --no-secret --enabled true");
    }
  }

  static void check(User user) {
    if (!User.isValidName(user.name())) {
      throw BrokerExceptions.invalidParameter(
          "invalid user name '" + user.name() + "'", "Use " + User.NAME_RULE);
    }
    int length = user.secret().reveal().length();
    if (length == 0 || length > User.MAX_SECRET_LENGTH) {
      throw BrokerExceptions.invalidParameter(
          length == 0
              ? "the password of user " + user.name() + " is missing"
              : "the password of user " + user.name() + " is too long",
          "Use a password of 1 to %s characters. (mqadmin copyUser cannot read passwords from EscrowMQ: use createUser.)"
              .formatted(User.MAX_SECRET_LENGTH));
    }
  }

  private static BrokerException noSuchUser(String name) {
    return BrokerExceptions.invalidParameter(
        "there is no user " + name, "Create it first (./mq user create), or check the name.");
  }
}
