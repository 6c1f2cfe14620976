package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spring.internal.sagas.StepMethod;
import jakarta.validation.ConstraintViolationException;
import jakarta.validation.Valid;
import jakarta.validation.Validation;
import jakarta.validation.Validator;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.Positive;
import java.lang.reflect.Method;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.messaging.Message;
import org.springframework.validation.annotation.Validated;

/** A validation annotation is honoured, or refused at startup. */
class ArgumentValidatorTest {

  private static final Validator VALIDATOR =
      Validation.buildDefaultValidatorFactory().getValidator();

  interface Large {}

  record Transfer(@Positive @Min(value = 100, groups = Large.class) long cents) {}

  static class Bank {
    long single(@Valid Transfer transfer) {
      return transfer.cents();
    }

    long message(Message<@Valid Transfer> message) {
      return message.getPayload().cents();
    }

    long batch(@Valid List<Transfer> transfers) {
      return transfers.get(0).cents();
    }

    long batchOfMessages(List<? extends Message<@Valid Transfer>> messages) {
      return messages.get(0).getPayload().cents();
    }

    long large(@Validated(Large.class) Transfer transfer) {
      return transfer.cents();
    }
  }

  private final PayloadFixture fixture = new PayloadFixture();
  private final Bank bank = new Bank();

  @ParameterizedTest
  @ValueSource(strings = {"single", "message", "batch", "batchOfMessages", "large"})
  void aListenerReceivesOnlyValidPayloads(String method) throws Exception {
    IncomingMessage valid = fixture.sent(new Transfer(500));
    IncomingMessage invalid = fixture.sent(new Transfer(method.equals("large") ? 5 : -500));
    assertThatThrownBy(() -> fixture.call(bank, method, valid)).isInstanceOf(SetupException.class);

    fixture.beans.registerSingleton("validator", VALIDATOR);

    assertThat(fixture.call(bank, method, valid)).isEqualTo(500L);
    assertThatThrownBy(() -> fixture.call(bank, method, invalid))
        .isInstanceOf(ConstraintViolationException.class)
        .hasMessageContaining("cents");
  }

  @Test
  void aStepReceivesOnlyValidCommands() throws Exception {
    Method method = PayloadFixture.method(bank, "single");
    assertThatThrownBy(() -> StepMethod.of(fixture.beans, bank, method))
        .isInstanceOf(SetupException.class);

    fixture.beans.registerSingleton("validator", VALIDATOR);
    StepMethod step = StepMethod.of(fixture.beans, bank, method);

    assertThat(step.call(new Transfer(500), null, null)).isEqualTo(500L);
    assertThatThrownBy(() -> step.call(new Transfer(-500), null, null))
        .isInstanceOf(ConstraintViolationException.class);
  }
}
