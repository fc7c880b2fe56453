package dev.ottla;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import com.sun.security.auth.module.UnixSystem;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * We run what the cache contains, so only this user and root may be able to change it, or the path to it. On Windows
 * nothing is checked, because the default directory is private by its ACL.
 */
final class FileTrust {
    /** The message is a sentence that names the file and the fix. */
    static final class UntrustedException extends IOException {
        UntrustedException(String message) {
            super(message);
        }
    }

    enum Kind {
        DIRECTORY,
        EXECUTABLE,
        FILE,
        OTHER
    }

    private static final int FILE_TYPE = 0170000;
    private static final int DIRECTORY = 0040000;
    private static final int REGULAR_FILE = 0100000;
    private static final int LINK = 0120000;
    private static final int STICKY = 01000;
    private static final int OWNER_EXECUTE = 0100;
    private static final int GROUP_WRITE = 020;
    private static final int OTHERS_WRITE = 02;
    private static final Set<PosixFilePermission> PROGRAM = PosixFilePermissions.fromString("rwxr-xr-x");
    private static final Set<PosixFilePermission> DATA = PosixFilePermissions.fromString("rw-r--r--");

    int userId;
    /** Root has a different id in the user namespace of a sandbox. */
    private int rootId;

    FileTrust() throws IOException {
        if (NodeJs.IS_WINDOWS) return;
        // UnixSystem says 0 for a user who is not in /etc/passwd, which is common in containers.
        Path self = Path.of("/proc/self");
        userId = Files.exists(self) ? (int) Files.getAttribute(self, "unix:uid") : (int) new UnixSystem().getUid();
        rootId = (int) Files.getAttribute(Path.of("/"), "unix:uid");
    }

    /** Creates nothing below an untrusted directory. Returns the path without links. */
    Path createDirectories(Path directory) throws IOException {
        if (NodeJs.IS_WINDOWS) return Files.createDirectories(directory).toRealPath();
        Path path = directory.toAbsolutePath();
        if (path.getParent() != null) path = createDirectories(path.getParent()).resolve(path.getFileName());
        createIfMissing(path);
        int mode = modeIfOwned(path);
        if ((mode & FILE_TYPE) == LINK) return createDirectories(path.toRealPath());
        // In a sticky directory such as /tmp, others cannot replace our files.
        boolean isOpen = (mode & OTHERS_WRITE) != 0 || (mode & GROUP_WRITE) != 0 && !hasPrivateGroup(path);
        if (isOpen && (mode & STICKY) == 0) {
            throw new UntrustedException(
                    "Other users can write to " + path + ". Run chmod go-w on it, and delete the cache.");
        }
        return path.normalize();
    }

    /** For a directory of the cache's content. It also makes an existing one readable again. */
    void createContentDirectory(Path directory) throws IOException {
        createIfMissing(directory);
        if (checkContent(directory) != Kind.DIRECTORY) throw new IOException(directory + " is not a directory.");
        if (!NodeJs.IS_WINDOWS) Files.setPosixFilePermissions(directory, PROGRAM);
    }

    /** Throws unless this part of the cache's content is trusted. It does not follow a link. */
    Kind checkContent(Path path) throws IOException {
        if (NodeJs.IS_WINDOWS) return Files.isDirectory(path, NOFOLLOW_LINKS) ? Kind.DIRECTORY : Kind.FILE;
        int mode = modeIfOwned(path);
        int type = mode & FILE_TYPE;
        if (type != DIRECTORY && type != REGULAR_FILE) return Kind.OTHER;
        if ((mode & (GROUP_WRITE | OTHERS_WRITE)) != 0) {
            throw new UntrustedException("Other users can write to " + path + ". Delete the cache.");
        }
        if (type == DIRECTORY) return Kind.DIRECTORY;
        return (mode & OWNER_EXECUTE) != 0 ? Kind.EXECUTABLE : Kind.FILE;
    }

    /** Lets everybody read the file, so that root can fill a cache for the users of an image. */
    static void restrict(Path path) throws IOException {
        if (NodeJs.IS_WINDOWS) return;
        boolean isExecutable = Files.getPosixFilePermissions(path).contains(PosixFilePermission.OWNER_EXECUTE);
        Files.setPosixFilePermissions(path, isExecutable ? PROGRAM : DATA);
    }

    private int modeIfOwned(Path path) throws IOException {
        var attributes = Files.readAttributes(path, "unix:uid,mode", NOFOLLOW_LINKS);
        int owner = (int) attributes.get("uid");
        if (owner == userId || owner == 0 || owner == rootId) return (int) attributes.get("mode");
        throw new UntrustedException(
                path + " belongs to another user (id " + owner + "). Each user needs a separate cache.");
    }

    /** Many systems give each user a group of the same name, and let it write all new directories. */
    private static boolean hasPrivateGroup(Path path) throws IOException {
        var attributes = Files.readAttributes(path, PosixFileAttributes.class);
        return attributes.group().getName().equals(attributes.owner().getName());
    }

    private static void createIfMissing(Path directory) throws IOException {
        if (Files.exists(directory, NOFOLLOW_LINKS)) return;
        try {
            if (NodeJs.IS_WINDOWS) Files.createDirectory(directory);
            else Files.createDirectory(directory, PosixFilePermissions.asFileAttribute(PROGRAM));
        } catch (FileAlreadyExistsException anotherBuildWasFaster) {
            // The caller checks who owns it.
        }
    }
}
