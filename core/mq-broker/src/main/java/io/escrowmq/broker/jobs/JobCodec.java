package io.escrowmq.broker.jobs;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.jobs.JobControl;
import io.escrowmq.spi.protocol.jobs.JobDelivery;
import io.escrowmq.spi.protocol.jobs.JobPlan;
import io.escrowmq.spi.protocol.jobs.StoredJob;
import io.escrowmq.spi.storage.Bytes;
import java.util.Map;
import java.util.stream.Collectors;

/** Encodes the rows of the table {@code jobs}; see {@code docs/internals/formats/jobs.md}. */
final class JobCodec {
  static final String TABLE = "jobs";
  private static final int VERSION = 2;

  private JobCodec() {}

  static Bytes encode(StoredJob job) {
    JobPlan plan = job.plan();
    return Bytes.wrap(
        new ByteWriter()
            .int8(VERSION)
            .int64(job.version())
            .text(job.script())
            .text(job.owner())
            .int64(job.appliedAtMs())
            .text(job.from())
            .int64(job.fromMs())
            .texts(plan.inputs())
            .texts(plan.outputs())
            .list(
                plan.deliveries(),
                (it, out) ->
                    out.text(it.table())
                        .text(it.topic())
                        .text(it.destination())
                        .text(it.databaseTable())
                        .text(it.answers())
                        .int64(it.epoch()))
            .list(
                plan.stateSignatures().entrySet(),
                (it, out) -> out.text(it.getKey()).text(it.getValue()))
            .texts(job.formerInputs())
            .texts(job.formerOutputs())
            .bool(job.control().stopped())
            .bool(job.control().paused())
            .text(job.control().failure())
            .texts(plan.deliveries().stream().map(JobDelivery::declarations).toList())
            .toArray());
  }

  static StoredJob decode(String name, Bytes value) {
    ByteReader in = ByteReader.ofRow("job " + name, value.toArray());
    int format = in.rowVersion(VERSION);
    StoredJob job =
        new StoredJob(
            name,
            in.int64(),
            in.text(),
            in.text(),
            in.int64(),
            in.text(),
            in.int64(),
            plan(in, format),
            in.texts(),
            in.texts(),
            new JobControl(in.bool(), in.bool(), in.text()));
    if (!in.hasMore()) {
      return job;
    }
    int count = job.plan().deliveries().size();
    int _ = in.between(count, count);
    return job.withDeliveries(
        job.plan().deliveries().stream().map(it -> it.withDeclarations(in.text())).toList());
  }

  private static JobPlan plan(ByteReader in, int format) {
    return new JobPlan(
        in.texts(),
        in.texts(),
        in.list(it ->
            new JobDelivery(
                it.text(),
                it.text(),
                it.text(),
                it.text(),
                it.text(),
                format > 1 ? it.int64() : 0)),
        in.list(it -> Map.entry(it.text(), it.text())).stream()
            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)));
  }
}
