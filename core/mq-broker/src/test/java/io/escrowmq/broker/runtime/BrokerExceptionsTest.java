package io.escrowmq.broker.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.StorageException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;

final class BrokerExceptionsTest {

  /** The level, then what the line is made of. */
  private final List<List<Object>> lines = new ArrayList<>();

  private final Logger log =
      (Logger)
          Proxy.newProxyInstance(
              BrokerExceptionsTest.class.getClassLoader(),
              new Class<?>[] {Logger.class},
              (_, method, arguments) -> {
                List<Object> line = new ArrayList<>(List.of(method.getName()));
                for (Object argument : arguments) {
                  line.addAll(
                      argument instanceof Object[] many ? List.of(many) : List.of(argument));
                }
                lines.add(line);
                return null;
              });

  @Test
  void anotherServerTookTheShard() {
    StorageException fenced = new StorageException.Fenced("it does not lead");
    BrokerExceptions.logRetry(log, "counting", BrokerExceptions.of(fenced));
    BrokerExceptions.logRetry(log, "counting", new CompletionException(fenced));
    assertThat(lines)
        .hasSize(2)
        .allSatisfy(line ->
            assertThat(line)
                .containsExactly("info", "{} is paused: {}", "counting", "it does not lead"));
  }

  @Test
  void whatNobodyExpectedHasItsStackTrace() {
    RuntimeException defect = new IllegalStateException("a defect");
    BrokerExceptions.logRetry(log, "counting", defect);
    assertThat(lines).hasSize(1);
    assertThat(lines.getFirst()).startsWith("warn").endsWith(defect);
  }
}
