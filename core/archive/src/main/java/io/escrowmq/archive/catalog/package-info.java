/**
 * The table rows that list the archived objects. An object belongs to the archive once its row is
 * written. Start with {@link io.escrowmq.archive.catalog.ArchiveCatalog}.
 */
@NullMarked
package io.escrowmq.archive.catalog;

import org.jspecify.annotations.NullMarked;
