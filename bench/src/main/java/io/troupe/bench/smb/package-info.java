/**
 * {@code bench smb}: runs Samba's protocol tests over a local file system and over a mount, with
 * the share that {@code troupe share smb} prints. Start with {@link
 * io.troupe.bench.smb.SmbConformanceBench}.
 */
@NullMarked
package io.troupe.bench.smb;

import org.jspecify.annotations.NullMarked;
