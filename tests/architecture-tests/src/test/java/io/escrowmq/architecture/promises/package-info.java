/**
 * What users may build upon, as text: settings, commands, routes of the REST API, and what
 * applications call in their database. {@code PromisesTest} compares the code with the lists in
 * {@code src/test/resources/promises}. What is promised, and for how long, is in {@code
 * docs/reference/compatibility.md}.
 */
package io.escrowmq.architecture.promises;
