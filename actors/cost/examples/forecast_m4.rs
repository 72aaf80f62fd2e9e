//! Measures the forecast on M4 Hourly: `forecast_m4 FOLDER`, with Hourly-train.csv and Hourly-test.csv in it or in Train/ and Test/.

#![expect(clippy::print_stdout, reason = "it prints its figures")]

use std::{error::Error, path::Path};

use aesp_cost::Forecast;

fn read(folder: &Path, part: &str) -> Result<Vec<Vec<f64>>, Box<dyn Error>> {
    let name = format!("Hourly-{}.csv", part.to_lowercase());
    let path = [folder.join(&name), folder.join(part).join(&name)].into_iter().find(|path| path.exists());
    let mut all = Vec::new();
    for row in csv::Reader::from_path(path.ok_or(format!("the folder has no {name}"))?)?.records() {
        all.push(
            row?.iter().skip(1).filter(|cell| !cell.is_empty()).map(str::parse).collect::<Result<_, _>>()?,
        );
    }
    Ok(all)
}

fn main() -> Result<(), Box<dyn Error>> {
    let folder = std::env::args().nth(1).ok_or("name the folder with M4's hourly series")?;
    let train = read(folder.as_ref(), "Train")?;
    let test = read(folder.as_ref(), "Test")?;
    let mut smape = 0.0;
    let mut mase = 0.0;
    let mut inside = 0.0;
    let mut count = 0.0;
    for (past, future) in train.iter().zip(&test) {
        let forecast = Forecast::of(past, future.len()).ok_or("a series is too short")?;
        let scale =
            past.iter().zip(&past[24..]).map(|(a, b)| (a - b).abs()).sum::<f64>() / (past.len() - 24) as f64;
        for (hour, real) in future.iter().enumerate() {
            let guess = forecast.sum(hour..hour + 1);
            smape += 200.0 * (real - guess.expected).abs() / (real + guess.expected);
            mase += (real - guess.expected).abs() / scale;
            inside += f64::from((guess.low..=guess.high).contains(real));
            count += 1.0;
        }
    }
    let [smape, mase, inside] = [smape, mase, 100.0 * inside].map(|sum| sum / count);
    println!(
        "{} series: sMAPE {smape:.2}, MASE {mase:.3}, {inside:.1} % inside the 90 % interval",
        train.len()
    );
    Ok(())
}
