import CLinux
import Glibc

/// The code and constants of this program and its libraries, as they are in their files.
package enum ProgramText {
    /// Releases the memory that only start-up needed, and from then on locks the pages in use: a host under memory
    /// pressure would otherwise evict the code that renews leases. Without CAP_IPC_LOCK nothing is locked.
    package static func settleAfterStart() async {
        guard (try? await Task.sleep(for: startTime)) != nil else { return }
        release()
        _ = holdfast_lock_used_pages()
    }

    /// Pages that are needed again are faulted back in from the files.
    static func release() {
        // While this runs, no library can be unloaded.
        _ = holdfast_iterate_objects(
            { object, _, _ in
                guard let object = object?.pointee else { return 0 }
                for segment in UnsafeBufferPointer(start: object.segments, count: Int(object.count)) {
                    // What the loader has changed, for example addresses, is in segments that can be written.
                    guard segment.p_type == PT_LOAD, segment.p_flags & UInt32(PF_W) == 0 else { continue }
                    let begin = UInt(object.address &+ segment.p_vaddr)
                    let page = begin - begin % UInt(getpagesize())
                    let length = Int(begin - page) + Int(segment.p_memsz)
                    madvise(UnsafeMutableRawPointer(bitPattern: page), length, MADV_DONTNEED)
                }
                return 0
            },
            nil
        )
    }

    private static let startTime = Duration.seconds(10)
}
