package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.CRC32;

/**
 * What a broker needs to know of a topology.
 *
 * @param inputs topics that it reads; its retry topic too, if it makes dead letters
 * @param outputs topics to which it sends
 * @param steps those that have a name
 * @param description for people
 * @param drawing the same in Mermaid's language
 */
public record Plan(
    List<String> inputs,
    List<String> outputs,
    List<Step> steps,
    String description,
    String drawing) {
  /** Most inputs, outputs and steps, each. */
  public static final int MOST = 100;

  /** Of applications and steps. */
  public static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-]{1,48}");

  /**
   * A step with a name.
   *
   * @param meaning says how its state is to be read, and must never change
   * @param handsOver true if it sends events to the partitions of their keys
   */
  public record Step(String name, String meaning, boolean handsOver) {
    void write(ByteWriter out) {
      out.text(name).text(meaning).flag(handsOver);
    }

    static Step read(ByteReader in) {
      return new Step(in.text(), in.text(), in.flag());
    }
  }

  /** The names of the steps that hand events over. */
  public List<String> handOvers() {
    return steps.stream().filter(Step::handsOver).map(Step::name).toList();
  }

  /** The same for equal plans. */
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
