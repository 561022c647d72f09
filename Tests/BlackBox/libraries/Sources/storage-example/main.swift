import PosixDisk
import Storage

let store = try LocalStore(folder: "shop-data")
try store.put("milk", for: "cart")
if let value = try store.get("cart") {
    print(String(buffer: value))  // milk
}
try store.delete("cart")
try store.close()
