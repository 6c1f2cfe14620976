package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.CRC32;

/**
 * The summary of a stream topology that brokers store: its topics and its named steps (operators).
 *
 * @param inputs the topics that the topology reads, including, if the topology produces dead
 *     letters, the retry topic through which they are resent
 * @param outputs the topics to which it sends
 * @param steps the named steps
 * @param description a human-readable description
 * @param drawing the same description as a Mermaid diagram
 */
public record Plan(
    List<String> inputs,
    List<String> outputs,
    List<Step> steps,
    String description,
    String drawing) {
  /** The maximum number of inputs, of outputs, and of steps. */
  public static final int MAX_ELEMENTS = 100;

  /** The pattern for the names of applications and steps. */
  public static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-]{1,48}");

  /**
   * A named operator of the topology, which may have state or repartition its events.
   *
   * @param meaning the state signature, which describes how the step's state is interpreted and
   *     must never change
   * @param handsOver whether the step repartitions: sends each event to the partition of its key
   */
  public record Step(String name, String meaning, boolean handsOver) {
    void write(ByteWriter out) {
      out.text(name).text(meaning).flag(handsOver);
    }

    static Step read(ByteReader in) {
      return new Step(in.text(), in.text(), in.flag());
    }
  }

  /** Returns the names of the repartition steps. */
  public List<String> handOvers() {
    return steps.stream().filter(Step::handsOver).map(Step::name).toList();
  }

  /** Returns a checksum that is the same for equal plans. */
  public long version() {
    ByteWriter out = new ByteWriter(1024);
    write(out);
    CRC32 sum = new CRC32();
    sum.update(out.toArray());
    return sum.getValue();
  }

  void write(ByteWriter out) {
    out.texts(inputs).texts(outputs).list(steps, Step::write).text(description).text(drawing);
  }

  static Plan read(ByteReader in) {
    return new Plan(in.texts(), in.texts(), in.list(Step::read), in.text(), in.text());
  }
}
