package io.escrowmq.saga;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.inbox.Fence;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Simulates one saga with a random definition, with the server's state machine and real step
 * participants on a database. Messages are duplicated, delayed and reordered; services fail,
 * refuse, and crash before and after their commits; steps are answered later; attempts and time
 * limits run out; starts are repeated; cancellations arrive at any time, also before the start; and
 * operators undo the saga.
 */
final class SagaSimulation {
  private static final int ROUGH_MOVES = 60;
  private static final int MAX_MOVES = 2_000;

  private final Random random;
  private final Connection database;
  private final Sabotage sabotage;
  private final Map<String, Service> services = new LinkedHashMap<>();
  private final Saga<String> definition;
  private final PlayedSaga server = new PlayedSaga();

  /**
   * All messages sent so far, in both directions. {@code underWay} has those that are not delivered
   * yet.
   */
  private final List<String> sent = new ArrayList<>();

  private final List<String> underWay = new ArrayList<>();

  private boolean rough = true;
  private boolean nested;
  private boolean restored;
  private boolean cancelled;

  /** Whether the application has received the end "undone" before a rewind. */
  private boolean reportedUndone;

  /** The causes for which an event has happened. */
  private final Set<SagaEnd.Cause> causes = EnumSet.noneOf(SagaEnd.Cause.class);

  private final List<String> violations = new ArrayList<>();

  /** A deliberate violation of a rule, to show that the simulation detects it. */
  enum Sabotage {
    NONE,
    EMPTY_UNDO_LEAVES_NO_ROW,
    UNDO_IS_NOT_FENCED,
    REFUSAL_LEAVES_NO_ROW,
    REFUSAL_IGNORES_THE_ROW,
    ONLY_ANSWERED_STEPS_ARE_UNDONE,
    SILENCE_OF_THE_PIVOT_IS_A_NO,
    OUTSIDE_STEP_HAS_NO_ROW_FIRST,
    REFUSED_OUTSIDE_STEP_IS_NOT_UNDONE
  }

  SagaSimulation(long seed, Connection database, Sabotage sabotage) throws SQLException {
    this.random = new Random(new SplittableRandom(seed).nextLong());
    this.database = database;
    this.sabotage = sabotage;
    sql("delete from escrow_step");
    sql("delete from effect");
    database.commit();
    this.definition = define();
  }

  private Saga<String> define() {
    Saga<String> saga = Saga.of("s", String.class);
    int steps = 1 + random.nextInt(5);
    int pivot = random.nextInt(steps + 1);
    for (int i = 0; i < steps; i++) {
      String name = "step" + i;
      String command = random.nextInt(8) == 0 ? null : name;
      services.put(name, new Service(name, command != null, i < pivot));
      boolean together = i > 0 && i != pivot && i != pivot + 1 && random.nextBoolean();
      saga = with(saga, name, command, i == pivot, together);
    }
    return saga;
  }

  private Saga<String> with(
      Saga<String> saga, String name, String command, boolean pivot, boolean together) {
    if (random.nextInt(3) == 0) {
      BiFunction<String, Done, Object> later = (_, _) -> command;
      return pivot
          ? saga.pivot(name, later)
          : together ? saga.together(name, later) : saga.step(name, later);
    }
    Function<String, Object> atStart = _ -> command;
    return pivot
        ? saga.pivot(name, atStart)
        : together ? saga.together(name, atStart) : saga.step(name, atStart);
  }

  /**
   * Runs the saga to its end, delivers every message once more, and returns the violated
   * invariants.
   */
  List<String> run() throws Exception {
    start();
    return runToEnd();
  }

  /** Like {@link #run}, but the server goes back once, and must then keep a reported outcome. */
  List<String> runWithRewind() throws Exception {
    boolean losesStart = random.nextInt(4) == 0;
    if (!losesStart) {
      start();
      moveAtMost(random.nextInt(12));
    }
    if (server.end() != null) {
      return runToEnd();
    }
    Runnable restore = server.backUp();
    List<String> stored = List.copyOf(underWay);
    if (losesStart) {
      start();
    }
    moveAtMost(random.nextInt(2 * ROUGH_MOVES));
    SagaEnd lost = server.end();
    reportedUndone = lost != null && !lost.complete();
    restore.run();
    restored = true;
    causes.add(SagaEnd.Cause.REFUSED); // a step that was closed in the lost period refuses
    // The lost commands are gone, but an outbox may send the lost replies again.
    sent.removeIf(it -> JsonMembers.of(it).has("action") && !stored.contains(it));
    underWay.clear();
    underWay.addAll(stored);
    resendOutbox(losesStart);
    List<String> wrong = new ArrayList<>(runToEnd());
    if (wrong.isEmpty() && lost != null && lost.complete() != endedComplete()) {
      wrong.add("it has two outcomes: " + server);
    }
    return wrong;
  }

  private void resendOutbox(boolean hasStart) {
    if (hasStart) {
      server.start(startMessage()).forEach(this::send);
    }
    if (cancelled) {
      cancel();
    }
  }

  private void start() {
    if (happens(12)) {
      cancel();
    }
    server.start(startMessage()).forEach(this::send);
  }

  private String startMessage() {
    return definition.startOf("k", "input", Jackson.JSON);
  }

  private void cancel() {
    cancelled = true;
    causes.add(SagaEnd.Cause.CANCELLED);
    server.cancel(definition.cancellationOf("k", "no time")).forEach(this::send);
  }

  private void moveAtMost(int moves) throws Exception {
    for (int move = 0; move < moves && server.end() == null; move++) {
      move();
    }
  }

  private List<String> runToEnd() throws Exception {
    for (int move = 0; server.end() == null; move++) {
      if (move == MAX_MOVES) {
        return List.of("it does not end: " + server);
      }
      rough = move < ROUGH_MOVES;
      move();
    }
    rough = false;
    List<String> all = new ArrayList<>(sent);
    Collections.shuffle(all, random);
    for (String message : all) {
      deliver(message);
    }
    server.startAgain(startMessage()).forEach(this::send);
    server.cancel(definition.cancellationOf("k", "too late")).forEach(this::send);
    // After a rewind, a reply of the lost period may be reported as a conflict.
    List<String> wrong = new ArrayList<>(restored ? List.of() : server.conflicts());
    wrong.addAll(violations);
    SagaEnd end = server.end();
    if (end.complete()
        ? server.mustBeUndone() || end.cause() != null
        : !causes.contains(end.cause())) {
      wrong.add("its end " + end + " has no such cause: " + server);
    }
    for (Service service : services.values()) {
      service.judge(server.end().complete()).ifPresent(what -> wrong.add(what + ": " + server));
    }
    return wrong;
  }

  boolean endedComplete() {
    return server.end().complete();
  }

  private void move() throws Exception {
    if (underWay.isEmpty() ? !happens(3) : happens(5)) {
      for (Service service : services.values()) {
        service.answerLater();
      }
    }
    if (happens(80)) {
      cancel();
    } else if (happens(40)) {
      server.startAgain(startMessage()).forEach(this::send);
    } else {
      moveServerOrMessage();
    }
  }

  private void moveServerOrMessage() throws Exception {
    if (underWay.isEmpty() && reportedUndone && server.asksForTheReportedEnd()) {
      causes.add(SagaEnd.Cause.CANCELLED);
      server.turnBack().forEach(this::send);
    } else if (underWay.isEmpty()) {
      causes.add(SagaEnd.Cause.TIMED_OUT);
      server.retry().forEach(this::send);
    } else if (happens(30)) {
      causes.add(SagaEnd.Cause.TIMED_OUT);
      server.pass(Duration.ofHours(random.nextBoolean() ? 2 : 80)).forEach(this::send);
    } else if (!restored && happens(60)) {
      causes.add(SagaEnd.Cause.CANCELLED);
      server.turnBack().forEach(this::send);
    } else if (happens(4)) {
      deliver(sent.get(random.nextInt(sent.size())));
    } else {
      deliver(underWay.remove(random.nextInt(underWay.size())));
    }
  }

  private boolean happens(int onceIn) {
    return rough && random.nextInt(onceIn) == 0;
  }

  private void send(String message) {
    JsonMembers members = JsonMembers.of(message);
    // A service also refuses the commands that the server has given up, which are no cause.
    if (members.has("refused") && !members.text("refused").startsWith("closed")) {
      causes.add(SagaEnd.Cause.REFUSED);
    }
    if (cancelled && isFirstCommandOfPivot(members)) {
      violations.add("the pivot was sent after the cancellation");
    }
    sent.add(message);
    underWay.add(message);
  }

  private boolean isFirstCommandOfPivot(JsonMembers message) {
    return !restored
        && isCommandOfPivot(message)
        && sent.stream().map(JsonMembers::of).noneMatch(SagaSimulation::isCommandOfPivot);
  }

  private static boolean isCommandOfPivot(JsonMembers message) {
    return message.has("action")
        && message.text("action").equals("do")
        && message.text("place").equals("pivot");
  }

  private void deliver(String message) throws Exception {
    JsonMembers command = JsonMembers.of(message);
    if (!command.has("action")) {
      server.answer(message).forEach(this::send);
    } else if (command.text("action").equals("compose")) {
      send(definition.compose(command, Jackson.PAYLOADS).to(command));
    } else {
      send(services.get(command.text("step")).answer(command).to(command));
    }
  }

  private void sql(String statement) throws SQLException {
    try (Statement run = database.createStatement()) {
      run.execute(statement);
    }
  }

  /** Simulates the crash of a process. */
  private static final class Died extends Exception {
    private static final long serialVersionUID = 1L;
  }

  /** The service of one step. */
  private final class Service {
    private final String name;
    private final boolean wanted;
    private final boolean outside = random.nextInt(3) == 0;
    private final boolean confirms = random.nextInt(3) == 0;
    private final Step<String, String> step;
    private final boolean waits;
    private String token;
    private boolean charged;
    private boolean refusing;

    Service(String name, boolean wanted, boolean beforePivot) {
      this.name = name;
      this.wanted = wanted;
      Step<String, String> doing =
          Step.of(name, String.class, String.class, (_, call) -> work(call));
      doing = beforePivot || outside ? doing.undo((_, _, _) -> undo()) : doing.cannotBeUndone();
      doing = confirms ? doing.confirm((_, _, _) -> effect(0, 1)) : doing;
      doing = random.nextInt(4) == 0 ? doing.retry(StepRetryPolicy.DEFAULT.attempts(2)) : doing;
      this.step = outside ? doing.outside() : doing;
      this.waits = !outside && beforePivot && random.nextInt(3) == 0;
    }

    private String work(StepCall call) throws Exception {
      if (happens(6)) {
        refusing = true;
        throw new StepRefused("no");
      }
      charged = outside;
      effect(outside ? 0 : 1, 0);
      token = call.token();
      return waits ? call.answerLater() : "done";
    }

    /**
     * Answers or refuses the waiting step from outside. The call may be repeated, and its caller
     * may crash.
     */
    void answerLater() throws SQLException {
      if (!waits || token == null) {
        return;
      }
      Fence.Row decision =
          new Fence.Row(happens(5) ? Fence.State.DECLINED : Fence.State.DONE, "\"later\"");
      List<String> outbox = new ArrayList<>();
      boolean hasOutbox = random.nextBoolean();
      try {
        new PendingAnswers(
                (_, _, reply) -> {
                  if (hasOutbox) {
                    outbox.add(reply);
                  } else {
                    send(reply);
                  }
                })
            .decide(Fence.create(), database, AnswerToken.parse(token), decision);
        if (!happens(4)) {
          database.commit();
          outbox.forEach(SagaSimulation.this::send);
        }
      } catch (IllegalStateException e) {
        assertThat(e).hasMessageContaining("does not wait for an answer");
      } finally {
        database.rollback();
      }
    }

    private void undo() throws Exception {
      charged = false;
      effect(outside ? 0 : -1, 0);
    }

    private void effect(int done, int confirmed) throws Exception {
      sql("insert into effect values ('" + name + "', " + done + ", " + confirmed + ")");
      if (happens(4)) {
        throw new Died();
      }
    }

    StepReply answer(JsonMembers command) throws Exception {
      String action = command.text("action");
      if (sabotage == Sabotage.ONLY_ANSWERED_STEPS_ARE_UNDONE
          && action.equals("undo")
          && !command.has("answer")) {
        return StepReply.DONE;
      }
      if (sabotage == Sabotage.SILENCE_OF_THE_PIVOT_IS_A_NO && action.equals("settle")) {
        return StepReply.refused("\"silent\"", false);
      }
      refusing = false;
      StepReply stepReply;
      try {
        stepReply =
            new StepParticipant(step, Optional.of(new Transactions(command)), Jackson.PAYLOADS)
                .answer(new StepAttempt(command, "broker"));
      } catch (Died | StepRefused | IllegalStateException e) {
        stepReply = StepReply.failed(e.toString());
      }
      return falsified(stepReply);
    }

    private StepReply falsified(StepReply stepReply) {
      if (sabotage == Sabotage.REFUSAL_IGNORES_THE_ROW
          && refusing
          && stepReply.members().startsWith("\"done\"")) {
        return StepReply.refused("\"no\"", false);
      }
      return sabotage == Sabotage.REFUSED_OUTSIDE_STEP_IS_NOT_UNDONE
          ? new StepReply(stepReply.members().replace(",\"undo\":true", ""))
          : stepReply;
    }

    Optional<String> judge(boolean complete) throws SQLException {
      try (Statement query = database.createStatement();
          ResultSet sums =
              query.executeQuery(
                  "select sum(done), sum(confirmed) from effect where step = '" + name + "'")) {
        sums.next();
        int done = sums.getInt(1) + (charged ? 1 : 0);
        int expected = complete && wanted ? 1 : 0;
        return done == expected && sums.getInt(2) == (confirms ? expected : 0)
            ? Optional.empty()
            : Optional.of(
                name + " is done " + done + " times, and confirmed " + sums.getInt(2) + " times");
      }
    }

    /**
     * The service's transactions. Any other event of the simulation may happen between two
     * transactions.
     */
    private final class Transactions implements LocalTransactions {
      private final JsonMembers command;

      Transactions(JsonMembers command) {
        this.command = command;
      }

      @Override
      public <T> T run(Work<T> work) throws Exception {
        letOthersOvertake();
        T result;
        try {
          result = work.on(database);
          breakTheRow();
          database.commit();
        } finally {
          database.rollback();
        }
        if (happens(8)) {
          throw new Died();
        }
        return result;
      }

      private void letOthersOvertake() throws Exception {
        if (!nested && happens(3)) {
          nested = true;
          boolean before = refusing;
          deliver(sent.get(random.nextInt(sent.size())));
          refusing = before;
          nested = false;
        }
      }

      private void breakTheRow() throws SQLException {
        String row = " where step_id = '" + command.text("id") + "' and state = ";
        boolean undoing = command.text("action").equals("undo");
        switch (sabotage) {
          case EMPTY_UNDO_LEAVES_NO_ROW ->
              sql(
                  "delete from escrow_step"
                      + row
                      + "'CLOSED' and "
                      + (undoing && !command.has("answer")));
          case UNDO_IS_NOT_FENCED ->
              sql(
                  "update escrow_step set state = 'DONE'"
                      + row
                      + "'CLOSED' and "
                      + (undoing && command.has("answer")));
          case REFUSAL_LEAVES_NO_ROW ->
              sql("delete from escrow_step" + row + "'CLOSED' and " + refusing);
          case OUTSIDE_STEP_HAS_NO_ROW_FIRST -> sql("delete from escrow_step" + row + "'BEGUN'");
          default -> {}
        }
      }
    }
  }
}
