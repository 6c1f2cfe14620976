package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.DecidedHold;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.TableRow;
import java.sql.Types;
import java.util.function.Supplier;
import org.jdbi.v3.core.Jdbi;
import org.jdbi.v3.core.argument.AbstractArgumentFactory;
import org.jdbi.v3.core.argument.Argument;
import org.jdbi.v3.core.argument.ObjectArgument;
import org.jdbi.v3.core.config.ConfigRegistry;
import org.jdbi.v3.core.spi.JdbiPlugin;

/**
 * Lets statements bind hold ids, and map rows to the SPI's types. The mappers of holds and messages
 * are passed to each query instead, because they need the queue names of one store or snapshot.
 */
final class StoreTypesPlugin implements JdbiPlugin {

  private final Supplier<SqlDialect> dialect;

  /** The dialect is supplied late, because it is unknown before the first connection. */
  StoreTypesPlugin(Supplier<SqlDialect> dialect) {
    this.dialect = dialect;
  }

  @Override
  public void customizeJdbi(Jdbi jdbi) {
    jdbi.registerArgument(new HoldIdArgumentFactory());
    jdbi.registerRowMapper(HoldId.class, (row, _) -> HoldIdCodec.read(row, "hold_id"));
    jdbi.registerRowMapper(HoldStatus.class, (row, _) -> HoldRowMapper.decision(row));
    jdbi.registerRowMapper(
        DecidedHold.class,
        (row, _) -> new DecidedHold(HoldIdCodec.read(row, "hold_id"), HoldRowMapper.decision(row)));
    jdbi.registerRowMapper(
        TableRow.class,
        (row, _) ->
            new TableRow(
                Bytes.wrap(row.getBytes("row_key")),
                Bytes.wrap(row.getBytes("row_value")),
                row.getLong("version")));
  }

  private final class HoldIdArgumentFactory extends AbstractArgumentFactory<HoldId> {
    HoldIdArgumentFactory() {
      super(Types.OTHER);
    }

    @Override
    protected Argument build(HoldId id, ConfigRegistry config) {
      return ObjectArgument.of(dialect.get().id(HoldIdCodec.uuid(id)));
    }
  }
}
