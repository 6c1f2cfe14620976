package io.escrowmq.programs;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * A node of a random program.
 *
 * @param choice a non-negative number that selects the tenant, ledger, ordering key or variant
 */
record Program(Kind kind, int choice, List<Program> body) {

  static final int MAX_DEPTH = 3;

  /** The statements, with their relative frequency and whether they have a body. */
  enum Kind {
    /** Locks a ledger, sends a message, and writes its business row. */
    BOOK(40, false),
    /** Writes a business row, and catches the failure of its send; with JPA, maybe in the flush. */
    BOOK_WITH_FAILED_SEND(3, false),
    /** Catches an error that ends the transaction between a message and its business row. */
    BOOK_AROUND_DEADLOCK(2, false),
    /** Books, and lets a transactional event listener send a notice with the same ordering key. */
    BOOK_WITH_NOTICE(12, false),
    THROW(3, false),
    SET_ROLLBACK_ONLY(1, false),
    CAUGHT_SQL_ERROR(2, false),
    /** Rolls the connection back without Spring's knowledge, as MySQL does after a deadlock. */
    SILENT_ROLLBACK(1, false),
    LOSE_COMMIT_REQUEST(1, false),
    LOSE_COMMIT_ANSWER(3, false),
    THROW_AFTER_COMMIT(2, false),
    JOINED(3, true),
    NESTED(4, true),
    NESTED_ROLLED_BACK(4, true),
    JDBC_SAVEPOINT(2, true),
    JDBC_SAVEPOINT_ROLLED_BACK(4, true),
    NEW_TRANSACTION(4, true),
    BEFORE_COMMIT(5, true),
    BEFORE_COMPLETION(1, false),
    AFTER_COMMIT(3, true),
    AFTER_COMPLETION(2, true);

    private final int weight;
    private final boolean hasBody;

    Kind(int weight, boolean hasBody) {
      this.weight = weight;
      this.hasBody = hasBody;
    }
  }

  private static final List<Kind> WEIGHTED =
      Stream.of(Kind.values())
          .flatMap(kind -> Collections.nCopies(kind.weight, kind).stream())
          .toList();

  /** Returns a transaction with random statements. */
  static Program random(Random random) {
    return random(random, Kind.NEW_TRANSACTION, 1);
  }

  /** Returns a transaction with one booking. */
  static Program booking(int tenant) {
    return new Program(Kind.NEW_TRANSACTION, tenant, List.of(new Program(Kind.BOOK, 0, List.of())));
  }

  private static Program random(Random random, Kind kind, int depth) {
    List<Program> body = new ArrayList<>();
    int size = kind.hasBody ? random.nextInt(1, 6 - depth) : 0;
    while (body.size() < size) {
      Kind next = WEIGHTED.get(random.nextInt(WEIGHTED.size()));
      if (!next.hasBody || depth < MAX_DEPTH) {
        body.add(random(random, next, depth + 1));
      }
    }
    return new Program(kind, random.nextInt(1_000), body);
  }

  @Override
  public String toString() {
    return kind + "(" + choice + ")" + (body.isEmpty() ? "" : body);
  }
}
