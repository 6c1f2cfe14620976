package io.escrowmq.matrix;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.spring.SetupException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.dao.DataAccessException;

/** The matrix on PostgreSQL, and the refusals, which do not depend on the database. */
@Tag("campaign")
class PostgresMethodMatrixIT extends MethodMatrixContract {

  private DevPostgres postgres;

  @Override
  String startDatabase() {
    postgres = DevPostgres.start();
    return postgres.url("matrix");
  }

  @Override
  void stopDatabase() {
    postgres.close();
  }

  @Override
  void catchSqlError(String name) {
    assertThatThrownBy(() -> sql.execute("select 1 / 0")).isInstanceOf(DataAccessException.class);
  }

  @TestFactory
  Stream<DynamicTest> aMethodWhosePromiseCannotBeKeptStopsTheStart() {
    return Cell.ALL.stream()
        .filter(cell -> cell.refusal().isPresent())
        .map(cell -> dynamicTest(cell.toString(), () -> assertRefused(cell)));
  }

  private void assertRefused(Cell cell) {
    try (AnnotationConfigApplicationContext context = application(List.of(cell))) {
      assertThatThrownBy(context::refresh, "%s", cell)
          .rootCause()
          .isInstanceOf(SetupException.class)
          .hasMessageContaining(cell.name() + ".call(")
          .hasMessageContaining(cell.refusal().orElseThrow());
    }
  }
}
