package io.escrowmq.setups;

import io.escrowmq.spring.TransactionMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * One way to configure an application's databases and transaction managers, with the expected
 * behaviour.
 *
 * <p>The rule: messages and listeners belong to one database, which is the only one or the primary
 * one. A message that is sent in a transaction of that database arrives if and only if the
 * transaction commits; in any other transaction, the send fails. A listener's effects in that
 * database happen once. An application whose listeners cannot have this guarantee does not start.
 *
 * @param autoCommit the auto-commit mode of the pool's connections
 */
record Setup(
    Databases databases,
    Access access,
    Managers managers,
    boolean autoCommit,
    TransactionMode mode) {

  /** How many {@code DataSource}s there are. */
  enum Databases {
    ONE,
    TWO_FIRST_PRIMARY,
    TWO_NONE_PRIMARY
  }

  /** How the application writes its first database. */
  enum Access {
    JDBC,
    JPA,
    R2DBC
  }

  /** How many transaction managers there are. */
  enum Managers {
    ONE,
    /** Two managers, of which the less suitable one is primary. */
    TWO_LAST_PRIMARY,
    TWO_NONE_PRIMARY
  }

  /** A transaction manager. */
  enum Manager {
    /**
     * The manager of the first database, of the type that matches the application's {@link Access}.
     */
    FIRST,
    /** The JDBC manager of the last database, which is also the first if there is only one. */
    LAST
  }

  /**
   * Returns all setups that can behave differently. Setups without an unambiguous database are not
   * varied further.
   */
  static List<Setup> all() {
    List<Setup> all = new ArrayList<>();
    for (Databases databases : Databases.values()) {
      for (Access access : Access.values()) {
        for (Managers managers : Managers.values()) {
          for (boolean autoCommit : new boolean[] {true, false}) {
            for (TransactionMode mode : List.of(TransactionMode.OUTBOX, TransactionMode.HALF)) {
              Setup setup = new Setup(databases, access, managers, autoCommit, mode);
              if (setup.isDistinct()) {
                all.add(setup);
              }
            }
          }
        }
      }
    }
    return all;
  }

  /** The choice among managers does not depend on the mode, so one mode covers that choice. */
  private boolean isDistinct() {
    return mode == TransactionMode.HALF
        ? databases == Databases.TWO_FIRST_PRIMARY && managers == Managers.TWO_LAST_PRIMARY
        : isClear() || autoCommit;
  }

  List<Manager> each() {
    return managers == Managers.ONE ? List.of(Manager.FIRST) : List.of(Manager.values());
  }

  /** Whether exactly one database is the database of messages and listeners. */
  private boolean isClear() {
    return databases != Databases.TWO_NONE_PRIMARY;
  }

  /** Whether the manager's transactions are bound to a thread, and belong to the first database. */
  private boolean commitsInFirst(Manager manager) {
    return manager == Manager.FIRST ? access != Access.R2DBC : databases == Databases.ONE;
  }

  /**
   * Returns the error text for a send in the manager's transaction; empty if the send joins the
   * transaction.
   */
  Optional<String> refusal(Manager manager) {
    if (manager == Manager.FIRST && access == Access.R2DBC) {
      return Optional.of("reactive transaction");
    }
    if (!isClear()) {
      return Optional.of("none is @Primary");
    }
    return commitsInFirst(manager) ? Optional.empty() : Optional.of("another DataSource");
  }

  /**
   * Whether an application with listeners starts. It needs one manager for them: the database's
   * only manager, or the primary one.
   */
  boolean startsWithListeners() {
    boolean onlyOne = each().stream().filter(this::commitsInFirst).count() < 2;
    return isClear() && (onlyOne || managers != Managers.TWO_NONE_PRIMARY);
  }

  /**
   * Returns the API with which listeners write. JPA cannot join the transactions of a JDBC manager.
   */
  Access listenersAccess() {
    boolean jdbc = databases == Databases.ONE && managers == Managers.TWO_LAST_PRIMARY;
    return jdbc || access == Access.R2DBC ? Access.JDBC : access;
  }

  @Override
  public String toString() {
    return String.format(
            Locale.ROOT,
            "databases %s, %s, managers %s, auto-commit %s, %s",
            databases,
            access,
            managers,
            autoCommit ? "on" : "off",
            mode)
        .replace('_', ' ')
        .toLowerCase(Locale.ROOT);
  }
}
