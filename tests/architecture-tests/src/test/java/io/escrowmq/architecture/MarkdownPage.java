package io.escrowmq.architecture;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.commonmark.node.Code;
import org.commonmark.node.Heading;
import org.commonmark.node.HtmlBlock;
import org.commonmark.node.HtmlInline;
import org.commonmark.node.Image;
import org.commonmark.node.Link;
import org.commonmark.node.Node;
import org.commonmark.node.Text;
import org.commonmark.parser.Parser;

/**
 * The references of a Markdown file.
 *
 * @param links the targets of links and images, except absolute URLs
 * @param anchors the anchors that GitHub derives from the headings
 */
record MarkdownPage(List<String> links, Set<String> anchors) {
  private static final Pattern HTML_LINK = Pattern.compile("\\b(?:href|src)=\"([^\"]*)\"");

  static MarkdownPage parse(String markdown) {
    MarkdownPage page = new MarkdownPage(new ArrayList<>(), new HashSet<>());
    page.collect(Parser.builder().build().parse(markdown));
    page.links.removeIf(link -> link.matches("[a-z]+:.*"));
    return page;
  }

  private void collect(Node node) {
    switch (node) {
      case Link link -> links.add(link.getDestination());
      case Image image -> links.add(image.getDestination());
      case HtmlBlock html -> addHtmlLinks(html.getLiteral());
      case HtmlInline html -> addHtmlLinks(html.getLiteral());
      case Heading heading -> addAnchor(text(heading));
      default -> {}
    }
    for (Node child = node.getFirstChild(); child != null; child = child.getNext()) {
      collect(child);
    }
  }

  private void addHtmlLinks(String html) {
    HTML_LINK.matcher(html).results().forEach(match -> links.add(match.group(1)));
  }

  private void addAnchor(String heading) {
    String base =
        heading.toLowerCase(Locale.ROOT).replaceAll("[^\\p{L}\\p{N}_ -]", "").replace(' ', '-');
    String anchor = base;
    for (int repeat = 1; !anchors.add(anchor); repeat++) {
      anchor = base + "-" + repeat;
    }
  }

  private static String text(Node node) {
    StringBuilder all = new StringBuilder();
    for (Node child = node.getFirstChild(); child != null; child = child.getNext()) {
      all.append(
          switch (child) {
            case Text plain -> plain.getLiteral();
            case Code code -> code.getLiteral();
            default -> text(child);
          });
    }
    return all.toString();
  }
}
