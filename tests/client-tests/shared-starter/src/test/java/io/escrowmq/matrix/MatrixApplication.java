package io.escrowmq.matrix;

import io.escrowmq.saga.SagaEnd;
import io.escrowmq.saga.StepRefused;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.NextStep;
import io.escrowmq.spring.ReceiveErrorHandler;
import io.escrowmq.spring.ReceiveInterceptor;
import io.escrowmq.spring.SagaStep;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;

/** The beans that all cells share. */
@Configuration(proxyBeanMethods = false)
@EnableAsync(proxyTargetClass = true)
@EnableTransactionManagement(proxyTargetClass = true)
public class MatrixApplication {

  static final String PRIMARY_MANAGER = "transactionManager";
  static final String SECOND_MANAGER = "sameDatabase";

  /** An application's own annotation for its transactions. */
  @Retention(RetentionPolicy.RUNTIME)
  @Transactional(isolation = Isolation.SERIALIZABLE)
  public @interface Strict {}

  @Bean
  @Primary
  JdbcTransactionManager transactionManager(DataSource source) {
    return manager(source, PRIMARY_MANAGER);
  }

  @Bean
  JdbcTransactionManager sameDatabase(DataSource source) {
    return manager(source, SECOND_MANAGER);
  }

  @Bean
  JdbcTransactionManager otherDatabase() {
    return new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:matrix-other"));
  }

  private static JdbcTransactionManager manager(DataSource source, String name) {
    JdbcTransactionManager manager = new JdbcTransactionManager(source);
    manager.addListener(
        new TransactionExecutionListener() {
          @Override
          public void beforeBegin(TransactionExecution transaction) {
            Ledger.MANAGER.set(name);
          }
        });
    return manager;
  }

  /** Records the listeners that have succeeded, and the sagas that have ended. */
  static class Outcomes {
    final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    final Map<String, SagaEnd> ends = new ConcurrentHashMap<>();

    @Bean
    ReceiveInterceptor acknowledgements() {
      return (group, messages, listener) -> {
        Object result = listener.call();
        acknowledged.add(group);
        return result;
      };
    }

    /** Redelivers the message even after its commit, so that the inbox is tested. */
    @Bean
    ReceiveErrorHandler redeliveries() {
      return error -> NextStep.RETRY;
    }

    @EscrowListener(topic = "matrix-ended", group = "matrix-ended", once = false)
    void ended(SagaEnd end) {
      ends.put(end.key(), end);
    }

    @SagaStep(value = "refuse", undo = SagaStep.Undoing.IMPOSSIBLE)
    void refuse(String payload) {
      throw new StepRefused("so that the earlier step is undone");
    }
  }
}
