package io.escrowmq.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Text can be read by people who see little: contrast as WCAG 2.2 wants it for level AA. */
final class ContrastTest {

  private static final double TEXT = 4.5;
  private static final double SHAPES = 3;
  private static final Pattern BLOCK = Pattern.compile("(:root[^{]*)\\{([^}]*)}");
  private static final Pattern COLOUR = Pattern.compile("--([a-z-]+): (#[0-9a-f]{6});");

  /** Colours of text, and the grounds on which each occurs. */
  private static final Map<String, List<String>> PAIRS =
      Map.of(
          "text", List.of("ground", "panel", "raised", "accent-soft", "amber-soft", "red-soft"),
          "muted", List.of("ground", "panel", "raised", "accent-soft", "amber-soft"),
          "accent", List.of("ground", "panel", "raised", "accent-soft", "amber-soft"),
          "on-accent", List.of("accent"),
          "amber", List.of("ground", "amber-soft", "accent-soft"),
          "green", List.of("ground", "panel", "accent-soft"),
          "violet", List.of("ground", "panel", "accent-soft"),
          "red", List.of("ground", "red-soft", "accent-soft"),
          "ground", List.of("text", "red"));

  @Test
  void textIsReadableInEveryTheme() {
    int themes = 0;
    for (Matcher block = BLOCK.matcher(ConsoleSource.text("style/tokens.css")); block.find(); ) {
      Map<String, String> colours = new HashMap<>();
      for (Matcher colour = COLOUR.matcher(block.group(2)); colour.find(); ) {
        colours.put(colour.group(1), colour.group(2));
      }
      themes++;
      String theme = block.group(1).strip();
      PAIRS.forEach((text, grounds) -> {
        for (String ground : grounds) {
          assertThat(contrast(colours.get(text), colours.get(ground)))
              .as("%s: %s on %s", theme, text, ground)
              .isGreaterThanOrEqualTo(TEXT);
        }
      });
      assertThat(contrast(colours.get("field"), colours.get("ground")))
          .as("%s: the edge of a field", theme)
          .isGreaterThanOrEqualTo(SHAPES);
    }
    assertThat(themes).isEqualTo(3);
  }

  private static double contrast(String one, String other) {
    double first = luminance(one);
    double second = luminance(other);
    return (Math.max(first, second) + 0.05) / (Math.min(first, second) + 0.05);
  }

  private static double luminance(String colour) {
    return 0.2126 * linear(colour, 1) + 0.7152 * linear(colour, 3) + 0.0722 * linear(colour, 5);
  }

  private static double linear(String colour, int at) {
    double part = Integer.parseInt(colour.substring(at, at + 2), 16) / 255.0;
    return part <= 0.04045 ? part / 12.92 : Math.pow((part + 0.055) / 1.055, 2.4);
  }
}
