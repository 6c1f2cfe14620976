package io.escrowmq.packaging;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The software bill of materials in CycloneDX format: all components of the programs, with their
 * licences.
 */
final class BillOfMaterials {

  /** The file name, both in an installation and beside the packages. */
  static final String FILE = "sbom.cdx.json";

  private static final JsonMapper JSON = new JsonMapper();
  private static final String REF = "bom-ref";

  /**
   * The minimum size of a licence text. A shorter text is only a note that the licence text is
   * unavailable.
   */
  private static final int MIN_LICENCE_TEXT_BYTES = 100;

  /** Notices for code that a library embeds without declaring a dependency or a licence. */
  private static final String EMBEDDED_CODE_NOTICES =
      """

      ## Embedded code

      `jdbi3-core` contains the ANTLR 4 runtime under the licence in `BSD-3-Clause.txt`.
      Copyright (c) 2012-2017 The ANTLR Project. All rights reserved.

      `re2j` derives from the Go library, whose licence is the one in `BSD-3-Clause.txt`.
      Copyright (c) 2009 The Go Authors. All rights reserved.
      """;

  /** Ignite's NOTICE file. Its jars and poms have neither this notice nor their licence. */
  private static final String IGNITE_NOTICE =
      """

      ## Apache Ignite

      Copyright 2022 The Apache Software Foundation

      This product includes software developed at The Apache Software Foundation (http://www.apache.org/).
      """;

  /** Other names of BSD-3-Clause, Apache-2.0 and MIT, which CycloneDX does not recognize. */
  private static final Set<String> LICENCE_ALIASES =
      Set.of("Go License", "APL2", "Bouncy Castle Licence");

  private final ObjectNode list;
  private final Map<String, String> licenceTexts = new TreeMap<>();
  private final List<String> rows = new ArrayList<>();

  private BillOfMaterials(ObjectNode list) {
    this.list = list;
  }

  /**
   * Merges the {@code bom.json} files that the Maven build wrote for the programs.
   *
   * @throws IOException if a program's file is missing or a component's licence is unknown
   */
  static BillOfMaterials of(SourceTree tree, List<String> programs) throws IOException {
    ObjectNode list = JSON.createObjectNode();
    ArrayNode components = JSON.createArrayNode();
    ArrayNode dependencies = JSON.createArrayNode();
    Set<String> known = new LinkedHashSet<>();
    Set<String> resolved = new LinkedHashSet<>();
    for (String program : programs) {
      JsonNode part = read(tree.target(program).resolve("bom.json"));
      if (list.isEmpty()) {
        list.setAll((ObjectNode) part);
      }
      addNew(JSON.createArrayNode().add(part.at("/metadata/component")), REF, known, components);
      addNew(part.path("components"), REF, known, components);
      addNew(part.path("dependencies"), "ref", resolved, dependencies);
    }
    String name = "pkg:generic/escrowmq@" + tree.version();
    ObjectNode product = JSON.createObjectNode();
    product.put("type", "application").put(REF, name).put("name", "escrowmq");
    product.put("version", tree.version()).put("purl", name);
    ((ObjectNode) list.path("metadata")).set("component", product);
    list.set("components", components);
    list.set("dependencies", dependencies);
    BillOfMaterials billOfMaterials = new BillOfMaterials(list);
    for (JsonNode component : components) {
      billOfMaterials.takeLicences(component);
    }
    return billOfMaterials;
  }

  private static JsonNode read(Path file) throws IOException {
    if (!Files.exists(file)) {
      throw new IOException(
          file + " is missing: ./mq package builds it, but not in Maven's offline mode (-o)");
    }
    return JSON.readTree(Files.readString(file));
  }

  private static void addNew(JsonNode from, String key, Set<String> known, ArrayNode to) {
    for (JsonNode one : from) {
      if (known.add(one.path(key).asString())) {
        to.add(one);
      }
    }
  }

  /**
   * Records a component's licences, and stores each licence text once instead of with every
   * component.
   */
  private void takeLicences(JsonNode component) throws IOException {
    List<String> names = new ArrayList<>();
    boolean known = component.path("group").asString("").equals("org.apache.ignite");
    if (known) {
      ((ObjectNode) component)
          .putArray("licenses")
          .addObject()
          .putObject("license")
          .put("id", "Apache-2.0");
    }
    for (JsonNode entry : component.path("licenses")) {
      JsonNode licence = entry.path("license");
      names.add(licence.path("id").asString(licence.path("name").asString("")));
      byte[] bytes = Base64.getDecoder().decode(licence.at("/text/content").asString(""));
      if (bytes.length > MIN_LICENCE_TEXT_BYTES) {
        known = true;
        licenceTexts.put(names.getLast(), new String(bytes, StandardCharsets.UTF_8));
      }
      known |= LICENCE_ALIASES.contains(names.getLast());
      if (licence instanceof ObjectNode object) {
        object.remove("text");
      }
    }
    String name = component.path("name").asString() + " " + component.path("version").asString();
    if (!known) {
      throw new IOException("the licence of " + name + " is unknown: it cannot be shipped");
    }
    rows.add("| " + name + " | " + String.join(" or ", names) + " |");
  }

  /** Writes the bill of materials and the folder {@code licenses} into the installation. */
  void write(Path installation) throws IOException {
    Files.writeString(
        installation.resolve(FILE), JSON.writerWithDefaultPrettyPrinter().writeValueAsString(list));
    Path folder = Files.createDirectories(installation.resolve("licenses"));
    for (Map.Entry<String, String> licence : licenceTexts.entrySet()) {
      Files.writeString(folder.resolve(licence.getKey() + ".txt"), licence.getValue());
    }
    String table =
        """
        # What is inside, and its licences

        Where a component has several licences, its users choose one. The texts are in this folder; notices of the
        authors are in each jar below `META-INF`.

        | component | licence |
        |---|---|
        """;
    Files.writeString(
        folder.resolve("README.md"),
        table
            + String.join("\n", rows.stream().sorted().toList())
            + "\n"
            + notice("jdbi3-core", EMBEDDED_CODE_NOTICES)
            + notice("ignite-client", IGNITE_NOTICE));
  }

  private String notice(String component, String text) {
    return rows.stream().anyMatch(row -> row.startsWith("| " + component + " ")) ? text : "";
  }
}
