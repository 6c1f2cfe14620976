package io.escrowmq.matrix;

import static java.sql.Connection.TRANSACTION_READ_COMMITTED;
import static java.sql.Connection.TRANSACTION_READ_UNCOMMITTED;
import static java.sql.Connection.TRANSACTION_REPEATABLE_READ;
import static java.sql.Connection.TRANSACTION_SERIALIZABLE;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.util.ClassUtils;

/** A way to declare a method, with the expected outcome: a row of the matrix. */
final class Variant {

  static final int TIMEOUT_SECONDS = 100;

  private static final String SERIALIZABLE = "@Transactional(isolation = Isolation.SERIALIZABLE)";
  private static final String JAKARTA = "@jakarta.transaction.Transactional";

  /** The element that carries the annotation. */
  enum Place {
    METHOD,
    CLASS,
    INTERFACE
  }

  /** The fault of the first call, between the debit and the credit. */
  enum Fault {
    EXCEPTION,
    CAUGHT_SQL_ERROR,
    CAUGHT_SQL_ERROR_IN_CALLBACK,
    CAUGHT_FAILURE_OF_SERVICE,
    ROLLBACK,
    ROLLBACK_IN_CALLBACK,
    ROLLBACK_ONLY,
    INTERRUPT
  }

  final String annotation;
  Place place = Place.METHOD;
  String returnType = "void";
  String extraParameter = "";
  Fault fault = Fault.EXCEPTION;
  Optional<Integer> isolation = Optional.empty();
  boolean hasTimeout;
  String manager = MatrixApplication.PRIMARY_MANAGER;
  final Set<MethodKind> kinds = EnumSet.allOf(MethodKind.class);

  /** The words that the refusal must contain, for the kinds of method that must not start. */
  final Map<MethodKind, String> refusals = new EnumMap<>(MethodKind.class);

  private Variant(String annotation) {
    this.annotation = annotation;
  }

  static List<Variant> all() {
    return Stream.of(settings(), propagations(), refusedSettings(), faults(), asynchronous())
        .flatMap(List::stream)
        .toList();
  }

  private static List<Variant> settings() {
    return List.of(
        of("").withRowOnly(),
        isolated("READ_UNCOMMITTED", TRANSACTION_READ_UNCOMMITTED),
        isolated("READ_COMMITTED", TRANSACTION_READ_COMMITTED),
        isolated("REPEATABLE_READ", TRANSACTION_REPEATABLE_READ),
        isolated("SERIALIZABLE", TRANSACTION_SERIALIZABLE),
        of(SERIALIZABLE).at(Place.CLASS).runsAt(TRANSACTION_SERIALIZABLE),
        of(SERIALIZABLE).at(Place.INTERFACE).runsAt(TRANSACTION_SERIALIZABLE),
        of("@MatrixApplication.Strict").runsAt(TRANSACTION_SERIALIZABLE),
        of("@Transactional(timeout = " + TIMEOUT_SECONDS + ")").timesOut(),
        of("@Transactional(timeoutString = \"${matrix.timeout}\")").timesOut(),
        of("@Transactional(\"${matrix.manager}\")").runsIn(MatrixApplication.SECOND_MANAGER),
        of("@Transactional(rollbackFor = Exception.class, label = \"money\")"),
        of(JAKARTA),
        of("@Transactional").returning("Void"),
        of("@Transactional").returning("boolean").refusedAfterStep(),
        of("@Transactional").returning("Object").refusedAfterStep());
  }

  private static List<Variant> propagations() {
    return List.of(
        propagation("SUPPORTS").withRowOnly(),
        propagation("MANDATORY").refused("MANDATORY", Set.of(MethodKind.WITHOUT_INBOX)),
        propagation("NESTED").failing(Fault.ROLLBACK_ONLY),
        propagation("REQUIRES_NEW")
            .failing(Fault.CAUGHT_SQL_ERROR)
            .refusedWithRow("propagation REQUIRES_NEW"),
        propagation("NOT_SUPPORTED").refusedWithRow("propagation NOT_SUPPORTED").withRowOnly(),
        propagation("NEVER").refusedWithRow("propagation NEVER").withRowOnly(),
        of(JAKARTA + "(jakarta.transaction.Transactional.TxType.REQUIRES_NEW)")
            .refusedWithRow("propagation REQUIRES_NEW"));
  }

  private static List<Variant> refusedSettings() {
    List<Variant> refused =
        List.of(
            of("@Transactional(readOnly = true)").refusedWithRow("readOnly"),
            of("@Transactional(readOnly = true)").at(Place.CLASS).refusedWithRow("readOnly"),
            of("@Transactional(noRollbackFor = Exception.class)").refusedWithRow("noRollbackFor"),
            of("@Transactional(noRollbackForClassName = \"IOException\")")
                .refusedWithRow("noRollbackFor"),
            of(JAKARTA + "(dontRollbackOn = Exception.class)").refusedWithRow("dontRollbackOn"),
            of("@Transactional(\"otherDatabase\")").refusedWithRow("manager otherDatabase"));
    return Stream.concat(
            refused.stream().map(Variant::withRowOnly),
            Stream.of(of("@Transactional(\"missing\")").refused("no unique transaction manager")))
        .toList();
  }

  private static List<Variant> faults() {
    return List.of(
        of("").failing(Fault.CAUGHT_SQL_ERROR).withRowOnly(),
        of("@Transactional").failing(Fault.CAUGHT_SQL_ERROR_IN_CALLBACK),
        of("").failing(Fault.CAUGHT_FAILURE_OF_SERVICE).withRowOnly(),
        of("").failing(Fault.ROLLBACK).withRowOnly(),
        of(SERIALIZABLE).failing(Fault.ROLLBACK).withRowOnly(),
        of("").failing(Fault.ROLLBACK_IN_CALLBACK).withRowOnly(),
        of("@Transactional").failing(Fault.ROLLBACK_ONLY),
        of("@Transactional").failing(Fault.INTERRUPT));
  }

  private static List<Variant> asynchronous() {
    List<Variant> all = new ArrayList<>();
    for (Place place : Place.values()) {
      all.add(of("@Async").at(place));
    }
    for (String type :
        List.of("Future", "CompletableFuture", "CompletionStage", "Flow.Publisher")) {
      all.add(of("").returning("java.util.concurrent." + type + "<String>"));
    }
    // Only the application on Spring Boot 4 has Reactor, so that both setups are covered.
    if (ClassUtils.isPresent("reactor.core.publisher.Mono", null)) {
      all.add(of("").returning("reactor.core.publisher.Mono<String>"));
      all.add(of("").returning("reactor.core.publisher.Flux<String>"));
    }
    Variant suspending = of("").returning("Object");
    suspending.extraParameter = ", kotlin.coroutines.Continuation<String> continuation";
    all.add(suspending);
    all.forEach(variant -> variant.refused("asynchronous"));
    return all;
  }

  private static Variant of(String annotation) {
    return new Variant(annotation);
  }

  private static Variant isolated(String name, int level) {
    return of("@Transactional(isolation = Isolation." + name + ")").runsAt(level);
  }

  private static Variant propagation(String name) {
    return of("@Transactional(propagation = Propagation." + name + ")");
  }

  private Variant at(Place changed) {
    place = changed;
    return this;
  }

  private Variant returning(String type) {
    returnType = type;
    return this;
  }

  private Variant failing(Fault changed) {
    fault = changed;
    return this;
  }

  private Variant runsAt(int level) {
    isolation = Optional.of(level);
    return this;
  }

  private Variant timesOut() {
    hasTimeout = true;
    return this;
  }

  private Variant runsIn(String name) {
    manager = name;
    return this;
  }

  /** Without the inbox, such a method has no transaction on this database, and no promise. */
  private Variant withRowOnly() {
    kinds.remove(MethodKind.WITHOUT_INBOX);
    return this;
  }

  private Variant refused(String words) {
    return refused(words, EnumSet.allOf(MethodKind.class));
  }

  private Variant refusedWithRow(String words) {
    return refused(words, EnumSet.complementOf(EnumSet.of(MethodKind.WITHOUT_INBOX)));
  }

  private Variant refusedAfterStep() {
    return refused("Make the method void", Set.of(MethodKind.UNDO, MethodKind.CONFIRM));
  }

  private Variant refused(String words, Set<MethodKind> refusedKinds) {
    refusedKinds.forEach(kind -> refusals.put(kind, words));
    return this;
  }

  @Override
  public String toString() {
    return "%s on %s, %s(payload%s), %s"
        .formatted(
            annotation.isEmpty() ? "nothing" : annotation,
            place,
            returnType,
            extraParameter,
            fault);
  }
}
