package io.escrowmq.storage.jdbc.database;

import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;

/**
 * Locks on a connection's schema. A lock lasts as long as the session, and is visible to every
 * client that can write to that schema. Stateless.
 */
public sealed interface SessionLocks {

  /** Locks the store for this connection. Returns false if another connection holds the lock. */
  boolean tryLockStore(Handle handle);

  /**
   * Terminates the connection of another server that holds the store, which releases its locks and
   * rolls back its unfinished work. Only the server that holds the shard's lease may call this
   * method.
   */
  void evict(Handle handle);

  /**
   * Takes the lock for creating the objects that servers share. Returns false if another connection
   * holds it.
   */
  boolean tryLockSetup(Handle handle);

  /** PostgreSQL's advisory locks. */
  record Postgres() implements SessionLocks {

    /** The first half of the key of the store owner's lock; spells "EMQ1". */
    private static final int STORE = 0x454D5131;

    /** The first half of the key of the lock for preparing the database; spells "EMQ2". */
    private static final int SETUP = 0x454D5132;

    private static final String TRY = "select pg_try_advisory_lock(?, hashtext(current_schema()))";

    @Override
    public boolean tryLockStore(Handle handle) {
      return handle.select(TRY, STORE).mapTo(boolean.class).one();
    }

    @Override
    public void evict(Handle handle) {
      handle.execute(
          "select pg_terminate_backend(pid, 3000) from pg_locks where locktype = 'advisory'"
              + " and classid = ? and objid ="
              + " (hashtext(current_schema())::bigint & 4294967295)::oid"
              + " and objsubid = 2 and granted and pid <> pg_backend_pid() and database ="
              + " (select oid from pg_database where datname = current_database())",
          STORE);
    }

    @Override
    public boolean tryLockSetup(Handle handle) {
      return handle.select(TRY, SETUP).mapTo(boolean.class).one();
    }
  }

  /**
   * The named locks ({@code get_lock}) of MySQL and MariaDB. They are local to one database node,
   * and therefore unsuitable for Galera.
   *
   * @param digest an expression for 40 characters that identify the database, because a lock's name
   *     may have only 64
   */
  record Named(String digest) implements SessionLocks {

    static final Named MARIADB = new Named("sha1(coalesce(database(), ''))");
    static final Named MYSQL = new Named("left(sha2(coalesce(database(), ''), 256), 40)");

    private static final String STORE = "escrowmq-";
    private static final int NO_SUCH_SESSION = 1094;

    @Override
    public boolean tryLockStore(Handle handle) {
      return tryLock(handle, STORE);
    }

    @Override
    public void evict(Handle handle) {
      long holder =
          handle
              .select("select is_used_lock(concat(?, " + digest + "))", STORE)
              .mapTo(long.class)
              .one();
      if (holder == 0) {
        return;
      }
      try {
        handle.execute("kill " + holder);
      } catch (JdbiException e) {
        if (SqlFailure.unwrap(e).getErrorCode() != NO_SUCH_SESSION) {
          throw e;
        }
      }
    }

    @Override
    public boolean tryLockSetup(Handle handle) {
      return tryLock(handle, "escrowmq-turn-");
    }

    /**
     * Tries to take the lock for up to one second, because a killed session releases its locks only
     * some time after its connection has closed.
     */
    private boolean tryLock(Handle handle, String prefix) {
      String query = "select get_lock(concat(?, " + digest + "), 1)";
      return handle.select(query, prefix).mapTo(boolean.class).one();
    }
  }

  /**
   * Locks that always succeed, because the lock file of an embedded database already excludes all
   * other servers.
   */
  record Embedded() implements SessionLocks {

    @Override
    public boolean tryLockStore(Handle handle) {
      return true;
    }

    @Override
    public void evict(Handle handle) {
      // No other server can be connected.
    }

    @Override
    public boolean tryLockSetup(Handle handle) {
      return true;
    }
  }
}
