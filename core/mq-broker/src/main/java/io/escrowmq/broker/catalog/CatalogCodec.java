package io.escrowmq.broker.catalog;

import io.escrowmq.broker.layouts.LayoutCodec;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.storage.Bytes;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** Encodes the rows of the catalog; see {@code docs/internals/formats/catalog.md}. */
final class CatalogCodec {
  private static final int VERSION = 1;

  private CatalogCodec() {}

  static Bytes encode(CatalogHead head) {
    ByteWriter out = new ByteWriter().int8(VERSION).int64(head.id()).int64(head.firstVersion());
    out.int64(head.version()).int64(head.writer()).int32(head.shards());
    out.list32(
        head.checks(),
        (it, _) ->
            write(it.wanted(), out.text(it.topic()).int32(it.shard())).bool(it.countsRetention()));

    return Bytes.wrap(out.toArray());
  }

  static Bytes encode(ShardStatus status) {
    ByteWriter out = new ByteWriter().int8(VERSION).int32(status.shard()).int64(status.catalogId());
    out.int64(status.appliedVersion()).bool(status.unused());
    out.list32(status.reported(), (key, _) -> out.text(key.table()).text(key.name()));
    return Bytes.wrap(out.list32(status.answers(), CatalogCodec::writeAnswer).toArray());
  }

  static byte[] encode(CatalogEntry entry) {
    CatalogEntry.Directive directive = entry.directive();
    ByteWriter out =
        new ByteWriter().int8(VERSION).int64(directive.version()).bool(directive.ifAbsent());
    write(entry.common(), out.int64(directive.deletedVersion()).bool(directive.withOffsets()));
    out.list32(
        entry.overrides().entrySet(), (it, _) -> write(it.getValue(), out.int32(it.getKey())));
    out.optional(entry.layout(), LayoutCodec::write);
    return out.list32(entry.unplaced(), (shard, _) -> out.int32(shard))
        .bool(entry.migrated())
        .toArray();
  }

  static CatalogHead head(Bytes row) {
    ByteReader in = ByteReader.ofRow("the catalog's head", row.toArray(), VERSION);
    return new CatalogHead(
        in.int64(),
        in.int64(),
        in.int64(),
        in.int64(),
        in.int32(),
        in.list32(_ -> new TopicCheck(in.text(), in.int32(), row(in), in.bool())));
  }

  static ShardStatus status(Bytes row) {
    ByteReader in = ByteReader.ofRow("a shard's catalog status", row.toArray(), VERSION);
    return new ShardStatus(
        in.int32(),
        in.int64(),
        in.int64(),
        in.bool(),
        in.list32(_ -> new CatalogKey(in.text(), in.text())),
        in.list32(CatalogCodec::answer));
  }

  static CatalogEntry entry(CatalogKey key, long version, byte[] bytes) {
    ByteReader in =
        ByteReader.ofRow("the catalog's entry " + key.table() + "/" + key.name(), bytes, VERSION);
    var directive = new CatalogEntry.Directive(in.int64(), in.bool(), in.int64(), in.bool());
    Optional<Bytes> common = row(in);
    SortedMap<Integer, Optional<Bytes>> overrides = new TreeMap<>();
    for (int left = in.int32(); left > 0; left--) {
      overrides.put(in.int32(), row(in));
    }
    return new CatalogEntry(
        key,
        version,
        directive,
        common,
        overrides,
        in.optional(LayoutCodec::read),
        new TreeSet<>(in.list32(ByteReader::int32)),
        in.hasMore() && in.bool());
  }

  private static void writeAnswer(TopicCheck.Answer answer, ByteWriter out) {
    TopicChanges.Loss loss = answer.loss();
    write(answer.row(), out.text(answer.topic()));
    out.number(loss.messages())
        .number(loss.unread())
        .number(loss.delayed())
        .number(loss.inTransactions());
    out.optional(answer.note(), (note, _) -> out.text(note));
    out.optional(
        answer.refusal(), (it, _) -> out.text(it.code().name()).text(it.cause()).text(it.remedy()));
  }

  private static TopicCheck.Answer answer(ByteReader in) {
    return new TopicCheck.Answer(
        in.text(),
        row(in),
        new TopicChanges.Loss(in.number(), in.number(), in.number(), in.number()),
        in.optional(ByteReader::text),
        in.optional(_ -> new TopicCheck.Refusal(errorCode(in), in.text(), in.text())));
  }

  private static ErrorCode errorCode(ByteReader in) {
    String name = in.text();
    try {
      return ErrorCode.valueOf(name);
    } catch (IllegalArgumentException e) {
      throw in.malformed("the error code " + name + " is unknown");
    }
  }

  private static ByteWriter write(Optional<Bytes> row, ByteWriter out) {
    return out.optional(row, (it, _) -> out.bytes(it.toArray()));
  }

  private static Optional<Bytes> row(ByteReader in) {
    return in.optional(_ -> Bytes.wrap(in.bytes()));
  }
}
