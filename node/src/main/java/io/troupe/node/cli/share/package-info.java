/**
 * {@code troupe share}: serves a mounted volume to Windows and macOS through Samba. Start with
 * {@link io.troupe.node.cli.share.SambaShare}, whose settings {@code troupe share smb} prints and
 * {@code troupe doctor} checks. Nothing here changes Samba's files or starts a server.
 */
@NullMarked
package io.troupe.node.cli.share;

import org.jspecify.annotations.NullMarked;
