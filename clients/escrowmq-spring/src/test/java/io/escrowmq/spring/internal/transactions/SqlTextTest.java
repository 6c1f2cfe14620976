package io.escrowmq.spring.internal.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SqlTextTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "/* load */ SELECT count(*) FROM bank.card c where id in (?)|true",
        "select book(?)|false",
        "select * from bank.book (?)|false",
        "delete from card|false",
        "with gone as (delete from card returning id) select * from gone|false"
      })
  void onlyAQueryOfATableChangesNothing(String sql, boolean query) {
    assertThat(SqlText.queriesTable(sql)).isEqualTo(query);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "update card set state = ?|true",
        "/* update Card */ UPDATE card set state = ?;|true",
        "(select 1) union (select 2)|true",
        "update a set b = 1; savepoint c|false",
        "/*!50000 savepoint a */|false",
        "select count(*) from ESCROW_OUTBOX|false",
        "select escrowmq_send(?, ?)|false",
        "select set_config('search_path', ?, true)|false",
        "{call book(?)}|false"
      })
  void onlyOneQueryOrChangeOvertakesWaitingMessages(String sql, boolean plain) {
    assertThat(SqlText.isPlain(sql)).isEqualTo(plain);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ROLLBACK|''",
        "rollback work and chain|''",
        "abort;|''",
        "rollback to own|own",
        "/* undo */ rollback transaction to savepoint \"own\";|own",
        "rollback transaction own|",
        "select 'rollback'|"
      })
  void aRollbackNamesItsSavepoint(String sql, String savepoint) {
    assertThat(SqlText.rollbackTarget(sql)).isEqualTo(Optional.ofNullable(savepoint));
  }
}
