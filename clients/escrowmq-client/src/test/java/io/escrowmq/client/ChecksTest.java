package io.escrowmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.ArrayList;
import java.util.List;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the answers to check-backs, and the mapping of response codes to exception kinds. */
final class ChecksTest {

  @ParameterizedTest
  @CsvSource({"COMMIT, COMMIT_MESSAGE", "ROLLBACK, ROLLBACK_MESSAGE", "UNKNOWN, UNKNOW"})
  void theListenersAnswerIsTheAnswer(LocalOutcome outcome, LocalTransactionState expected) {
    List<String> asked = new ArrayList<>();
    EscrowTransactions.CheckListenerAdapter checkListenerAdapter =
        new EscrowTransactions.CheckListenerAdapter(key -> {
          asked.add(key);
          return outcome;
        });
    assertThat(checkListenerAdapter.checkLocalTransaction(question("t-1"))).isEqualTo(expected);
    assertThat(asked).containsExactly("t-1");
  }

  @Test
  void aListenerThatFailsHasDecidedNothing() {
    EscrowTransactions.CheckListenerAdapter checkListenerAdapter =
        new EscrowTransactions.CheckListenerAdapter(key -> {
          throw new IllegalStateException("the database is away");
        });
    assertThat(checkListenerAdapter.checkLocalTransaction(question("t-1")))
        .isEqualTo(LocalTransactionState.UNKNOW);
  }

  @Test
  void noHalfMessagesAreSentHere() {
    EscrowTransactions.CheckListenerAdapter checkListenerAdapter =
        new EscrowTransactions.CheckListenerAdapter(key -> LocalOutcome.COMMIT);
    assertThatIllegalStateException()
        .isThrownBy(() -> checkListenerAdapter.executeLocalTransaction(new Message(), this));
  }

  @ParameterizedTest
  @CsvSource({
    "30101, NOT_FOUND",
    "30102, DECIDED",
    "30103, CONFLICT",
    "30104, REFUSED",
    "604, REFUSED",
    "16, REFUSED",
    "1, OUTCOME_UNKNOWN"
  })
  void anAnswerThatWillNotChangeIsNotRepeated(int code, EscrowException.Kind kind) {
    assertThat(TransactionCodes.kind(code)).isEqualTo(kind);
    assertThat(TransactionCodes.retriable(code)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"2", "14", "215"})
  void aServerThatCannotNowIsAskedAgain(int code) {
    assertThat(TransactionCodes.retriable(code)).isTrue();
  }

  @Test
  void timeoutsHaveBounds() {
    EscrowTransactions.Builder builder = EscrowTransactions.builder("g", "127.0.0.1:1");
    assertThatIllegalArgumentException().isThrownBy(() -> builder.timeouts(0, 1));
    assertThatIllegalArgumentException().isThrownBy(() -> builder.timeouts(1, 0));
    assertThat(builder.timeouts(1, 1)).isSameAs(builder);
  }

  private static MessageExt question(String key) {
    MessageExt message = new MessageExt();
    message.setTransactionId(key);
    return message;
  }
}
