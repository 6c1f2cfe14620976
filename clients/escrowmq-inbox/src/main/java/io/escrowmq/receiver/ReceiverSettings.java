package io.escrowmq.receiver;

import io.escrowmq.light.Received;
import io.escrowmq.receiver.internal.RebuildAction;
import io.escrowmq.tables.TableSchema;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** The settings of an {@link InboxReceiver}. */
record ReceiverSettings(
    DataSource database,
    TableSchema schema,
    Function<Received, String> key,
    Function<Received, byte[]> content,
    @Nullable RebuildAction onRebuild) {

  ReceiverSettings withSchema(TableSchema changed) {
    return new ReceiverSettings(database, changed, key, content, onRebuild);
  }

  ReceiverSettings withKey(
      Function<Received, String> changedKey, Function<Received, byte[]> changedContent) {
    return new ReceiverSettings(database, schema, changedKey, changedContent, onRebuild);
  }

  ReceiverSettings withRebuild(RebuildAction changed) {
    return new ReceiverSettings(database, schema, key, content, changed);
  }
}
