package io.escrowmq.storage.jdbc.database;

import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;

/**
 * Locks on the schema of a connection, which last as long as its session and hold for everybody who
 * can write there. Stateless.
 */
public sealed interface SessionLocks {

  /** Takes the store for this connection; false if another one has it. */
  boolean own(Handle handle);

  /**
   * Ends the connection of another server that has the store, so that its locks and its unfinished
   * work go. Only for whoever was given the store by a lease.
   */
  void evict(Handle handle);

  /** Takes the turn to make what servers share; false if another connection has it. */
  boolean takeTurn(Handle handle);

  /** Advisory locks. */
  record Postgres() implements SessionLocks {

    /** First half of the lock that the owner of a store holds; spells "EMQ1". */
    private static final int STORE = 0x454D5131;

    /** First half of the lock of whoever prepares the database; spells "EMQ2". */
    private static final int TURN = 0x454D5132;

    private static final String TRY = "select pg_try_advisory_lock(?, hashtext(current_schema()))";

    @Override
    public boolean own(Handle handle) {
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
    public boolean takeTurn(Handle handle) {
      return handle.select(TRY, TURN).mapTo(boolean.class).one();
    }
  }

  /** Named locks, which only one machine knows: not for Galera. */
  record MariaDb() implements SessionLocks {

    /** {@code sha1} keeps the name below the 64 characters that a lock's name may have. */
    private static final String NAME = "concat(?, sha1(coalesce(database(), '')))";

    /** Waits a second: a session that was killed keeps its locks longer than its connection. */
    private static final String TRY = "select get_lock(" + NAME + ", 1)";

    private static final String STORE = "escrowmq-";
    private static final int NO_SUCH_SESSION = 1094;

    @Override
    public boolean own(Handle handle) {
      return handle.select(TRY, STORE).mapTo(boolean.class).one();
    }

    @Override
    public void evict(Handle handle) {
      long holder =
          handle.select("select is_used_lock(" + NAME + ")", STORE).mapTo(long.class).one();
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
    public boolean takeTurn(Handle handle) {
      return handle.select(TRY, "escrowmq-turn-").mapTo(boolean.class).one();
    }
  }

  /** The lock file of an embedded database keeps everybody else away. */
  record Embedded() implements SessionLocks {

    @Override
    public boolean own(Handle handle) {
      return true;
    }

    @Override
    public void evict(Handle handle) {
      // There is nobody else.
    }

    @Override
    public boolean takeTurn(Handle handle) {
      return true;
    }
  }
}
