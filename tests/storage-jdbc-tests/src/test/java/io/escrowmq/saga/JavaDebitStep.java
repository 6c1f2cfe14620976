package io.escrowmq.saga;

import java.lang.reflect.Type;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * A step of the Java library without a broker. Each of its functions adds a row to the table {@code
 * effect}.
 *
 * @param reserving whether the step needs a confirmation
 */
public record JavaDebitStep(DataSource source, boolean reserving) {

  /**
   * Returns the reply to a command. The step answers with its amount, and refuses a negative one.
   */
  public String reply(String command) throws Exception {
    Step<Long, Long> plain =
        Step.of("debit", Long.class, Long.class, JavaDebitStep::debit)
            .undo((_, answer, call) -> addEffect(call, "undo " + answer));
    Step<Long, Long> step =
        reserving
            ? plain.confirm((_, answer, call) -> addEffect(call, "confirm " + answer))
            : plain;
    Optional<LocalTransactions> database = Optional.of(LocalTransactions.of(source));
    JsonMembers members = JsonMembers.of(command);
    StepReply reply =
        new StepParticipant(step, database, new PayloadCodec(new NumberJson()))
            .answer(new StepAttempt(members, "broker-a"));
    ServiceIdentity identity = new ServiceIdentity(database);
    identity.resolve();
    return identity.sign(reply, "").to(members);
  }

  private static Long debit(Long cents, StepCall call) throws SQLException {
    addEffect(call, "do null");
    if (cents < 0) {
      throw new StepRefused("a \"negative\" amount");
    }
    return cents;
  }

  private static void addEffect(StepCall call, String name) throws SQLException {
    try (Statement statement = call.connection().createStatement()) {
      statement.execute("insert into effect values ('" + name + "')");
    }
  }

  private static final class NumberJson implements SagaJson {
    @Override
    public String write(Object value) {
      return value.toString();
    }

    @Override
    public Object read(String json, Type type) {
      return Long.valueOf(json);
    }
  }
}
